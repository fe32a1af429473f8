@echo off
rem Starts a local three-node cluster on Windows. Node N runs in a window of its own, and keeps its data in data\nodeN.
rem
rem   kv-cluster [PORT]   the first of three ports, by default 9001. The status pages are 10000 higher.
setlocal DisableDelayedExpansion
set "first=%~1"
if not defined first set "first=9001"
set /a "port1=first, port2=first+1, port3=first+2" >nul
if not "%port1%"=="%first%" goto usage
call "%~dp0find-java.cmd" kv-server
if errorlevel 1 exit /b 2

rem "start" mishandles a quoted command, so the launcher is found through the PATH.
set "PATH=%~dp0;%PATH%"
call :node 1 %port1%
call :node 2 %port2%
call :node 3 %port3%
call "%~dp0kv-cli.cmd" --endpoints "localhost:%port1%,localhost:%port2%,localhost:%port3%" status --wait healthy --timeout 3m
rem With authentication on, the nodes refuse this call (exit code 5), but they are running.
if errorlevel 1 if not "%errorlevel%"=="5" goto failed
echo.
echo Three nodes are running. Try:
echo   "%~dp0kv-cli" --port %port1% put key1 value1
echo   "%~dp0kv-cli" --port %port2% get key1
echo To stop a node, press Ctrl-C in its window. To watch a failover, stop the leader.
exit /b 0

:node
set /a "page=%2+10000" >nul
start "raft-kv node %1" /min cmd /k kv-server.cmd --id %1 --port %2 --peers "%port1%,%port2%,%port3%" --data-dir data\node%1 --http-port %page%
exit /b 0

:usage
>&2 echo usage: kv-cluster [PORT]
exit /b 2

:failed
>&2 echo kv-cluster: the cluster did not become healthy; see the windows of its nodes
exit /b 1
