@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs a server in the foreground.
setlocal
set "WORD=%~1-"
if not "%WORD:~0,1%"=="-" (
  echo zkServer.cmd does not take "%~1". Run it without that word: it serves in the foreground, and Ctrl-C stops it. 1>&2
  exit /b 2
)
call "%~dp0zkEnv.cmd"
"%PADDOCK%" server "%ZOOCFG%" %*
exit /b %ERRORLEVEL%
