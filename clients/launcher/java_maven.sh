# shellcheck shell=bash disable=SC2154  # launch and java_project.sh set the variables
# Builds a Maven project into a cache entry. Maven runs in a mirror of the project that is made of
# links. It therefore starts without stale classes, and leaves the project's target folders alone.

# mirror FOLDER: recreates the folders that lead to a POM, and links everything else.
mirror() {
  local path pom links=()
  mkdir -p "$copy$1"
  for path in "$1"/* "$1"/.[!.]*; do
    if [ ! -e "$path" ] || [[ $path = "$1/target" && -f $1/pom.xml ]]; then continue; fi
    for pom in "${!poms[@]}"; do
      if [ "$pom" = "$path" ]; then cp -- "$path" "$copy$path" && continue 2; fi
      if [[ $pom = "$path"/* ]]; then mirror "$path" && continue 2; fi
    done
    links+=("$path")
  done
  if [ ${#links[@]} -gt 0 ]; then ln -s -t "$copy$1" -- "${links[@]}"; fi
}

mirror_project() {
  local top=$root path
  # Plugins may read the commit from the repository.
  while [ ! -e "$top/.git" ] && may_be_project "${top%/*}"; do top=${top%/*}; done
  if [ ! -e "$top/.git" ]; then top=$root; fi
  for path in "${!poms[@]}" "${build_inputs[@]}"; do
    while [[ $path != "$top"/* ]]; do top=${top%/*}; done
  done
  mirror "$top"
}

# Unlike $sources, this does not cover the adapter, so that editing it needs no Maven build.
project_digest() {
  find -L "${!poms[@]}" "${build_inputs[@]}" \( -name '.*' -o -name node_modules \) -prune -o \
    -type f ! -name '*~' ! -name '*.log' ! -name '*.tmp' -print0 2>/dev/null |
    LC_ALL=C sort -z | xargs -0 cksum -- 2>/dev/null | sha256sum || true
}

# Sets $maven to the project's wrapper, or else to mvn.
choose_maven() {
  if [ -f "$root/mvnw" ] && [ -f "$root/.mvn/wrapper/maven-wrapper.properties" ]; then
    maven=(bash ./mvnw)
  else
    need mvn
    maven=(mvn)
  fi
}

# Prints Maven's errors with the project's paths, and without the repetition and the general advice.
maven_errors() {
  local log
  log=$(sed 's/\x1b\[[0-9;]*m//g' "$entry/log")
  log=${log//"$copy"/}
  if [[ $log = *'COMPILATION ERROR'* ]]; then
    sed -e '0,/COMPILATION ERROR/d' -e '/Failed to execute goal/,$d' -e 's/^\[ERROR\] //' \
      -e 's/:\[\([0-9]*\),\([0-9]*\)\]/:\1:\2:/' <<<"$log" | tee "$entry/errors"
  else
    sed -e '/^\[ERROR\] *$/d' -e '/To see the full stack trace/,$d' <<<"$log" | tail -n 40
    echo "lockmark: Maven could not build $project/pom.xml"
  fi
}

run_maven() {
  local goals=(org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath)
  # Without this phase, Maven cannot resolve the test jar of another module.
  if $has_code; then goals=(-Dmaven.test.skip=true test-compile "${goals[@]}"); fi
  if [ "$root" != "$project" ]; then goals+=(--also-make --projects "${project#"$root"/}"); fi
  cd "$copy$root" || return
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" "${maven[@]}" -B -q --strict-checksums \
    -Dmdep.outputFile=target/lockmark.classpath "${goals[@]}"
}

# Writes the class path, and moves what Maven has built out of the mirror.
keep_class_path() {
  local paths path kept=() classes=$copy$project/target/classes
  if [ -d "$project/src/main/java" ] && [ ! -d "$classes" ]; then
    fail "$project/pom.xml builds no classes in target/classes; move the adapter out of the" \
      "project, and put the project's classes and dependencies in CLASSPATH"
  fi
  touch "$copy$project/target/lockmark.classpath"
  IFS=: read -ra paths <<<"$(<"$copy$project/target/lockmark.classpath")"
  mkdir "$entry/modules"
  for path in "$classes" "${paths[@]}"; do
    if [[ $path = "$copy"/* && -e $path && $(realpath -- "$path") = "$copy"/* ]]; then
      mv -- "$path" "$entry/modules/${#kept[@]}-${path##*/}"
      kept+=("$entry/modules/${#kept[@]}-${path##*/}")
    elif [ -e "$path" ]; then
      kept+=("${path#"$copy"}")
      echo "${path#"$copy"}" >>"$entry/inputs"
    fi
  done
  (IFS=: && echo "${kept[*]}") >"$entry/classpath"
}

java_project() {
  local maven copy
  # lockmark lists the dependencies and then starts the adapter. One failed build is enough.
  if ! $rebuild && [ -n "$(find "$entry" -maxdepth 1 -name errors -mmin -1)" ]; then
    cat "$entry/errors"
    exit 2
  fi
  choose_maven
  if [ -t 2 ]; then echo "lockmark: building $project/pom.xml with Maven"; fi
  copy=$(realpath -- "$entry")/mirror
  rm -rf "$copy" "${entry:?}"/{modules,errors}
  mirror_project
  if ! (run_maven) >"$entry/log" 2>&1; then
    maven_errors
    rm -rf "$copy"
    exit 2
  fi
  mkdir -p "$copy$project/target"
  keep_class_path
  rm -rf "$copy"
}
