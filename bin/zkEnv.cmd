@echo off
rem SPDX-License-Identifier: Apache-2.0
rem The other scripts call this one to find the program and its configuration.
if not defined ZOOCFGDIR set "ZOOCFGDIR=%~dp0..\conf"
set "ZOOCFG=%ZOOCFGDIR%\zoo.cfg"
if not defined PADDOCK if exist "%~dp0paddock.exe" set "PADDOCK=%~dp0paddock.exe"
if not defined PADDOCK if exist "%~dp0..\paddock.exe" set "PADDOCK=%~dp0..\paddock.exe"
if not defined PADDOCK set "PADDOCK=paddock.exe"
