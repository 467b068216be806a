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
  local package class
  rm -rf "${entry:?}/classes"
  javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -nowarn -proc:none -encoding UTF-8 \
    -XDstringConcat=inline -Xprefer:source -d "$entry/classes" -cp "$entry/classes$libraries" \
    -sourcepath "$folder/" "$here"/sdk/java/lockmark/*.java "$file" || fail "cannot compile $name"
  package=$(sed -n 's/^\s*package\s\+\([[:alnum:]_.]\+\)\s*;.*/\1./p' "$file")
  echo "$package${name%.java}" >"$entry/main"
  # The compiler also reads the classes that the adapter uses from its folder.
  (cd "$entry/classes" && find . -name '*.class') | while IFS= read -r class; do
    class=${class#./}
    if [ -f "$folder/${class%class}java" ]; then echo "$folder/${class%class}java"; fi
  done >"$entry/compiled"
  # The libraries are inputs too, because the compiler copies their constants.
  class_path_files "$libraries" | cat "$entry/compiled" - >"$entry/inputs"
}

describe() {
  if [[ $name = *.jar ]]; then
    describe_jar "$file"
    return
  fi
  local source
  dependency lockmark "" "$here/sdk/java"
  while IFS= read -r source; do dependency "${source#"$folder"/}" "" "$source"; done \
    <"$entry/compiled"
  describe_class_path "$libraries"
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
  # The class path may contain paths in this checkout, and a parent POM is among the sources.
  key=$folder
  if grep -q '<parent>' "$folder/pom.xml"; then key+=" $sources"; fi
  cached java_libraries "$key" "$folder/pom.xml"
  if [ -s "$entry/classpath" ]; then libraries+=:$(<"$entry/classpath"); fi
fi
cached java_classes "$sources $file $(command -v java) $libraries" "$file" \
  "$here"/sdk/java/lockmark/*.java
start "${java[@]}" -cp "$entry/classes$libraries" "$(<"$entry/main")"
