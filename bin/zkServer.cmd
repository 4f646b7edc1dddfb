@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs a server in the foreground.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" server "%ZOOCFG%" %*
exit /b %ERRORLEVEL%
