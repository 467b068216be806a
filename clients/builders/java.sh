# shellcheck shell=bash disable=SC2154  # build sets the variables
# Builds the Java clients. Maven only downloads the libraries.

profile=${name%%_*}
case "$profile" in
  redisson) title=Redisson class=RedissonAdapter server=redis ;;
  spring) title='Spring Integration' class=SpringAdapter server=redis ;;
  curator) title=Curator class=CuratorAdapter server=zookeeper ;;
  shedlock) title=ShedLock class=ShedLockAdapter server=mysql ;;
esac
# ShedLock 7 is built without its plain JDBC provider.
if [ "$profile" = shedlock ] && [[ $version = [1-6].* ]]; then profile+=,shedlock_jdbc; fi
sources=("$here"/sdk/java/lockmark/*.java "$here/java/${class%Adapter}"*.java)

inputs() {
  cat "$here"/java/{pom.xml,archive} "${sources[@]}"
}

# download [MAVEN_OPTION...]
download() {
  if [ -z "${HOME:-}" ]; then set -- "$@" "-Dmaven.repo.local=$out/maven"; fi
  rm -rf "${to:?}/lib"
  mvn -B -q -f "$to/pom.xml" -P "$profile" "-Dclient.version=$version" "$@" \
    org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies \
    "-DoutputDirectory=$to/lib" -DincludeScope=runtime ||
    fail "Maven could not download $title $version"
}

# Spring Data Redis leaves Lettuce to the application, but names the version it was built with.
download_matching_lettuce() {
  local pom=META-INF/maven/org.springframework.data/spring-data-redis/pom.xml lettuce
  (cd "$to" && jar xf lib/spring-data-redis-*.jar "$pom")
  lettuce=$(sed -n '/<lettuce>/{s|.*<lettuce>\(.*\)</lettuce>.*|\1|p;q}' "$to/$pom")
  rm -r "$to/META-INF"
  if [ ! -f "$to/lib/lettuce-core-$lettuce.jar" ]; then download "-Dlettuce=$lettuce"; fi
}

make_client() {
  need mvn javac jar
  copy "$here/java/pom.xml" "$to"
  download
  if [ "$profile" = spring ]; then download_matching_lettuce; fi
  javac -J-XX:TieredStopAtLevel=1 -nowarn -proc:none -d "$to/classes" -cp "$to/lib/*" \
    "${sources[@]}" || fail "the adapter does not compile against $title $version"
  # A class archive can hold only classes from jars.
  jar --create --file "$to/adapter.jar" -C "$to/classes" .
  rm -r "$to/classes"
  # The JVM ignores an archive from another JVM or folder, but crashes on a truncated one.
  # Its warnings must not reach standard output.
  write_adapter <<END
archive=\$here/classes.jsa
if [ -f "\$archive" ] && [ "\$(wc -c <"\$archive")" = "\$(cat "\$here/classes.size")" ]; then
  set -- "-XX:SharedArchiveFile=\$archive"
fi
if [ "\$LOCKMARK_QUICK_START" = 1 ]; then
  set -- "\$@" -XX:TieredStopAtLevel=1 -XX:-UsePerfData
  case "\$LOCKMARK_JAVA_OPTIONS\$JAVA_TOOL_OPTIONS" in
    *+Use*GC*) ;;
    *) set -- "\$@" -XX:+UseSerialGC ;;
  esac
fi
exec java "\$@" -XX:+VerifySharedSpaces \\
  -Xlog:disable '-Xlog:all=warning,cds*=off:stderr' \\
  -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \$LOCKMARK_JAVA_OPTIONS \\
  -cp "\$here/adapter.jar:\$here/lib/*" $class
END
  echo "$title $version" >"$to/version"
}

# Creates the class archive, which contains absolute paths. This is tried once for each JVM.
finish() {
  local java log=$out/logs/${folder##*/}.archive
  java=$(java -version 2>&1) || return 0
  if [ "$(cat "$folder/archive_of" 2>/dev/null)" = "$java" ]; then return 0; fi
  "$here/java/archive" "$folder" "$server" >"$log" 2>&1 </dev/null ||
    echo "$name: could not create the Java class archive, so this client will start more slowly;" \
      "see $log" >&2
  echo "$java" >"$folder/archive_of"
}
