@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Prints, repairs or chops a transaction log.
setlocal
call "%~dp0zkEnv.cmd"
"%PADDOCK%" toolkit txnlog %*
exit /b %ERRORLEVEL%
