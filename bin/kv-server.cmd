@echo off
rem Starts one node in the foreground, for development on Windows. "kv-server --help" lists the options.
rem KV_HEAP, KV_DIRECT and KV_JAVA_OPTS work as on Linux, but the default sizes are fixed.
setlocal DisableDelayedExpansion
call "%~dp0find-java.cmd" kv-server
if errorlevel 1 exit /b 2
if not defined KV_HEAP set "KV_HEAP=1g"
if not defined KV_DIRECT set "KV_DIRECT=512m"
"%kv_java%" -Xmx%KV_HEAP% -XX:MaxDirectMemorySize=%KV_DIRECT% -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6 -XX:+ExitOnOutOfMemoryError %kv_options% %KV_JAVA_OPTS% -cp "%kv_jar%" raftkv.server.Main %*
exit /b %errorlevel%
