# shellcheck shell=bash disable=SC2154,SC2034  # init sets and uses the variables
# In a Maven or Gradle project, the adapter goes into a folder that the project's build ignores.

# shellcheck source=clients/launcher/java_project.sh
. "$here/launcher/java_project.sh"

# shown PATH: prints it in the style of $folder.
shown() {
  if [[ $folder = /* ]]; then echo "$1"; else realpath -m --relative-to=. -- "$1"; fi
}

build_scripts() {
  if [ -f "$project/pom.xml" ]; then
    read_project
    printf '%s\n' "${!poms[@]}"
  else
    find "$project" -mindepth 2 -maxdepth 4 \( -name build.gradle -o -name build.gradle.kts \) \
      ! -path "$project/buildSrc/*" 2>/dev/null
  fi
}

# A project that only lists modules has no classes, so this chooses its application or only code.
choose_module() {
  local script modules=() applications=() module
  while IFS= read -r script; do
    module=${script%/*}
    if [[ $module != "$project"/* || ! -d $module/src/main ]]; then continue; fi
    modules+=("$module")
    if grep -rqs '^@SpringBootApplication' "$module/src/main"; then applications+=("$module"); fi
  done < <(build_scripts)
  if [ ${#applications[@]} -eq 1 ]; then modules=("${applications[@]}"); fi
  if [ ${#modules[@]} -gt 1 ]; then
    fail "this project has several modules; name the one that uses your lock:$(
      for module in "${modules[@]}"; do
        printf '\n  %s init java %q%s' "$program" "$(shown "$module")" "$backend_option"
      done | sort
    )"
  fi
  project=${modules[0]:-$project}
}

add_gradle_script() {
  local gradle=gradle build script=$folder/classpath.gradle
  if build=$(find_upward gradlew); then printf -v gradle %q "$build/gradlew"; fi
  add "$here/starters/java/classpath.gradle" "$script"
  if [ ! "$project" -ef . ]; then
    printf -v gradle '%s -p %q' "$gradle" "$(shown "$project")"
    script=$(realpath -m -- "$script")
  fi
  # shellcheck disable=SC2016  # the user's shell expands this
  advice+=$(printf '\n  export CLASSPATH="$(%s -q -I %q lockmarkClasspath)"' "$gradle" "$script")
}

# Prints the example's first dependency as GROUP:ARTIFACT:VERSION.
example_library() {
  sed -nE '/<\/dependency>/q; /<dependency>/,$s/.*>(.+)<.*/\1/p' "$example/pom.xml" | paste -sd:
}

# Sets $project. The POM of an earlier example is no project, because it has no sources.
find_project() {
  local outer
  if [ -e "$folder/MyLock.java" ] || ! nearest_project "$place"; then return 1; fi
  outer=$project
  if [ ! -d "$project/src/main" ]; then choose_module; fi
  if [ "$project" != "$outer" ]; then place=$project; fi
  [ -d "$project/src" ] || [ ! -e "$project/MyLock.java" ]
}

place=$(realpath -ms -- "$folder")
if find_project; then
  if [[ $place = "$project" || $place/ = "$project"/@(src|target|build)/* ]]; then
    folder=$(shown "$project/lockmark")
  fi
  if [ "$backend" = redis ]; then
    add "$here/starters/java/MyLock.java" "$folder/MyLock.java"
  else
    add_example_adapter "$folder/MyLock.java" "$(example_library)"
  fi
  advice="Replace the lock calls with those of your project, and then run:"
  if [ ! -f "$project/pom.xml" ]; then add_gradle_script; fi
else
  add_example
fi
adapter=$folder/MyLock.java
