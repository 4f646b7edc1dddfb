@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Prints the sizes of the subtrees in a snapshot.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" toolkit summary %*
exit /b %ERRORLEVEL%
