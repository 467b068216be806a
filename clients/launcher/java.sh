# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Java adapter. A source file is compiled with the helper library, CLASSPATH, and the
# classes and dependencies of the nearest Maven project.

# shellcheck source=clients/launcher/java_project.sh
. "$here/launcher/java_project.sh"
# shellcheck source=clients/launcher/java_maven.sh
. "$here/launcher/java_maven.sh"

java_classes() {
  need javac
  local package class
  rm -rf "${entry:?}/classes"
  javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -nowarn -proc:none -encoding UTF-8 \
    -XDstringConcat=inline -Xprefer:source -g -parameters -d "$entry/classes" \
    -cp "$entry/classes$libraries" -sourcepath "$folder/" \
    "$here"/sdk/java/lockmark/*.java "$file" || exit 2
  package=$(sed -n 's/^\s*package\s\+\([[:alnum:]_.]\+\)\s*;.*/\1./p' "$file")
  echo "$package${name%.java}" >"$entry/main"
  # The compiler also reads the classes that the adapter uses from its folder.
  (cd "$entry/classes" && find . -name '*.class') | while IFS= read -r class; do
    class=${class#./}
    if [ -f "$folder/${class%class}java" ]; then echo "$folder/${class%class}java"; fi
  done >"$entry/compiled"
  # The libraries are inputs too, because the compiler copies their constants.
  class_path_files "${CLASSPATH:-}" | cat "$entry/compiled" - >"$entry/inputs"
}

# On a machine without Maven, CLASSPATH replaces a project in a parent folder.
uses_maven() {
  [ -f "$project/pom.xml" ] || return 1
  [ -z "${CLASSPATH:-}" ] || [ -f "$folder/pom.xml" ] || command -v mvn >/dev/null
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
  # The project's sources stand for its classes, which differ between compilers.
  describe_class_path "${CLASSPATH:-}${built:+:$(tr '\n' : <"$built/inputs")}"
}

read -ra user_options <<<"${LOCKMARK_JAVA_OPTIONS:-}"
jvm=(-Xlog:disable '-Xlog:all=warning:stderr')
if [ "${LOCKMARK_QUICK_START:-}" = 1 ]; then
  jvm+=(-XX:TieredStopAtLevel=1 -XX:-UsePerfData)
  if [[ ${LOCKMARK_JAVA_OPTIONS:-}${JAVA_TOOL_OPTIONS:-} != *+Use*GC* ]]; then
    jvm+=(-XX:+UseSerialGC)
  fi
fi
jvm+=("${user_options[@]}")
if [[ $name = *.jar ]]; then
  need java
  start java "${jvm[@]}" -jar "$file"
fi

libraries=${CLASSPATH:+:$CLASSPATH} built=
resolve "" "${folder#/}"
if nearest_project "$resolved" && uses_maven; then
  read_project
  # The classes need the JDK that Maven compiles them with.
  if $has_code && [ -x "${JAVA_HOME:-/none}/bin/javac" ]; then PATH=$JAVA_HOME/bin:$PATH; fi
  need java
  cached java_project "$project $(project_digest) $(command -v java) ${MAVEN_ARGS:-}"
  built=$entry
  path=$(<"$built/classpath")
  # A CLASSPATH from another checkout must not hide this project's classes.
  if $has_code; then libraries=${path:+:$path}$libraries; else libraries+=${path:+:$path}; fi
elif [ -z "$libraries" ] && [ -f "$folder/classpath.gradle" ]; then
  fail "cannot run $name: CLASSPATH is not set; see the command in $folder/classpath.gradle"
fi
need java
cached java_classes "$sources $file $(command -v java) $libraries" "$file" \
  "$here"/sdk/java/lockmark/*.java ${built:+"$built/complete"}
# Spring Boot's development tools would run main a second time, and start other servers.
start java -Dspring.devtools.restart.enabled=false -Dspring.docker.compose.enabled=false \
  "${jvm[@]}" -cp "$entry/classes$libraries" "$(<"$entry/main")"
