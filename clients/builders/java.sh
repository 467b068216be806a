# shellcheck shell=bash disable=SC2034,SC2154  # shares variables with client.sh
# Builds the Java clients. Maven only downloads the libraries.

manager=Maven tools=(mvn javac jar)
profile=${name%%_*}
case "$profile" in
  redisson) title=Redisson class=RedissonAdapter server=redis ;;
  spring) title='Spring Integration' class=SpringAdapter server=redis ;;
  curator) title=Curator class=CuratorAdapter server=zookeeper ;;
  shedlock) title=ShedLock class=ShedLockAdapter server=mysql ;;
esac
sources=("$here/java/${class%Adapter}"*.java)

inputs() {
  cat "$here"/java/{pom.xml,archive} "${sources[@]}"
}

maven() {
  mvn -B --strict-checksums -f "$to/pom.xml" "$@"
}

# Maven has no command for this, but it downloads the list to resolve a range. A parent's range
# needs no plugin, and an empty one ends the build there. The list in a new repository is current.
list_versions() {
  local group artifact lists
  # The library is the first dependency of its profile.
  { read -r group; read -r artifact; } < <(
    sed -n "/<id>$profile</,/<artifactId>/s/.*<\(group\|artifact\)Id>\(.*\)<.*/\2/p" \
      "$here/java/pom.xml"
  )
  cat >"$to/pom.xml" <<END
<project>
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>$group</groupId><artifactId>$artifact</artifactId><version>(,0)</version>
    <relativePath/>
  </parent>
  <artifactId>versions</artifactId><version>1</version>
</project>
END
  maven "-Dmaven.repo.local=$to/repository" validate >"$to/output" 2>&1 || true
  shopt -s nullglob
  lists=("$to/repository/${group//.//}/$artifact"/maven-metadata-*.xml)
  if [ ${#lists[@]} -eq 0 ]; then
    # The error about the empty range would hide the cause.
    grep -q 'No versions matched' "$to/output" || fail "$(<"$to/output")"
    fail "$(grep -m 1 'Could not transfer' "$to/output" ||
      echo "Maven is set to work offline, or its repositories do not list $group:$artifact")"
  fi
  grep -oh '<version>[^<]*' "${lists[@]}" | cut -d '>' -f 2
}

# download [MAVEN_OPTION...]
download() {
  if [ -z "${HOME:-}" ]; then set -- "$@" "-Dmaven.repo.local=$out/maven"; fi
  rm -rf "${to:?}/lib"
  maven -q -P "$profile" "-Dclient.version=$version" "$@" \
    org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies \
    "-DoutputDirectory=$to/lib" -DincludeScope=runtime ||
    fail_download "Maven could not download $title $version"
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
  # ShedLock 7 is built without its plain JDBC provider.
  if [ "$profile" = shedlock ] && [[ $version = [1-6].* ]]; then profile+=,shedlock_jdbc; fi
  copy "$here/java/pom.xml" "$to"
  download
  if [ "$profile" = spring ]; then download_matching_lettuce; fi
  mapfile -d '' -O ${#sources[@]} sources < <(find "$sdk" -name '*.java' -print0)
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
