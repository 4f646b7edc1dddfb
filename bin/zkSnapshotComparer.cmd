@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Compares two snapshots.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" toolkit compare %*
exit /b %ERRORLEVEL%
