@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Prints a snapshot.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" toolkit snapshot %*
exit /b %ERRORLEVEL%
