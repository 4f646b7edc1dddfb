@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs the shell.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" cli %*
exit /b %ERRORLEVEL%
