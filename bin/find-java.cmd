@rem Called by the launchers for Windows, not run: find-java PROGRAM. Sets kv_java, kv_jar and kv_options.
set "kv_java=java.exe"
if defined JAVA_HOME set "kv_java=%JAVA_HOME%\bin\java.exe"
if defined JAVA_HOME if not exist "%kv_java%" goto wrong_home
set "kv_jar=%~dp0..\%1\target\%1.jar"
if not exist "%kv_jar%" goto not_built
set "kv_options=-Dfile.encoding=UTF-8 -XX:-UsePerfData -Xlog:all=off:stdout -Xlog:all=warning:stderr --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED"
exit /b 0

:wrong_home
>&2 echo %1: JAVA_HOME is "%JAVA_HOME%", but it has no bin\java.exe
exit /b 2

:not_built
>&2 echo %1 is not built yet: run "mvn -B -DskipTests package" in "%~dp0.."
exit /b 2
