# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Java adapter. A source file is compiled with the helper library, the dependencies in the
# pom.xml beside it and CLASSPATH.

java_libraries() {
  need mvn
  echo "lockmark: resolving the dependencies in $folder/pom.xml"
  mvn -B -q -f "$folder/pom.xml" "-Dmdep.outputFile=$entry/classpath" \
    org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath ||
    fail "Maven could not resolve the dependencies in $folder/pom.xml"
  touch "$entry/classpath"
  { tr : '\n' <"$entry/classpath"; echo; } | sed '/^$/d' >"$entry/inputs"
}

java_classes() {
  need javac
  local package
  javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -nowarn -proc:none -encoding UTF-8 \
    -XDstringConcat=inline -d "$entry/classes" -cp "$entry/classes$libraries" \
    -sourcepath "$folder/" "$here"/sdk/java/lockmark/*.java "$file" || fail "cannot compile $name"
  package=$(sed -n 's/^\s*package\s\+\([[:alnum:]_.]\+\)\s*;.*/\1./p' "$file")
  echo "$package${name%.java}" >"$entry/main"
  # The compiler also reads the classes that the adapter uses from its folder.
  printf '%s\n' "$folder"/*.java >"$entry/inputs"
}

need java
read -ra user_options <<<"${LOCKMARK_JAVA_OPTIONS:-}"
java=(java -Xlog:disable '-Xlog:all=warning:stderr')
if [ "${LOCKMARK_QUICK_START:-}" = 1 ]; then
  java+=(-XX:TieredStopAtLevel=1 -XX:-UsePerfData)
  if [[ ${LOCKMARK_JAVA_OPTIONS:-}${JAVA_TOOL_OPTIONS:-} != *+Use*GC* ]]; then
    java+=(-XX:+UseSerialGC)
  fi
fi
java+=("${user_options[@]}")
if [[ $name = *.jar ]]; then start "${java[@]}" -jar "$file"; fi

libraries=${CLASSPATH:+:$CLASSPATH}
if [ -f "$folder/pom.xml" ]; then
  cached java_libraries "" "$folder/pom.xml"
  if [ -s "$entry/classpath" ]; then libraries+=:$(<"$entry/classpath"); fi
fi
cached java_classes "$file $(command -v java) $libraries" "$file" "$here"/sdk/java/lockmark/*.java
start "${java[@]}" -cp "$entry/classes$libraries" "$(<"$entry/main")"
