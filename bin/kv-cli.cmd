@echo off
rem The command line client, for Windows. "kv-cli --help" lists the commands.
setlocal DisableDelayedExpansion
call "%~dp0find-java.cmd" kv-cli
if errorlevel 1 exit /b 2
rem Java replaces characters outside the code page in arguments, but not in variables. kv-cli compares the two.
set KV_ARGUMENTS=%*
"%kv_java%" -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 %kv_options% %KV_JAVA_OPTS% -cp "%kv_jar%" raftkv.cli.Main %*
exit /b %errorlevel%
