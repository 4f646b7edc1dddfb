@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs the shell.
setlocal
call "%~dp0zkEnv.cmd"
rem These defaults replace the connection variables, as in zkCli.sh.
"%PADDOCK%" cli -server localhost:2181 -client-configuration= %*
exit /b %ERRORLEVEL%
