# shellcheck shell=bash disable=SC2154,SC2034  # launch and java.sh set and use the variables
# Finds the Maven project of an adapter, and the files that its build reads.
# drivers/exec/maven_project.cpp applies the same rules for the fingerprint and for agents.

# Anybody can put a POM into a folder such as /tmp.
may_be_project() {
  [ -n "$1" ] && [ "$1" != "${HOME:-}" ] && [ ! -k "$1" ]
}

# nearest_project FOLDER: sets $project to the nearest folder with a Maven or Gradle build.
nearest_project() {
  local script
  project=$1
  while true; do
    for script in pom.xml {build,settings}.gradle{,.kts}; do
      if [ -f "$project/$script" ]; then return 0; fi
    done
    if [ -e "$project/.git" ] || ! may_be_project "${project%/*}"; then return 1; fi
    project=${project%/*}
  done
}

# resolve FOLDER PATH: sets $resolved to the normal form of FOLDER/PATH.
resolve() {
  resolved=$1/${2%/}
  if [[ /$2/ = */./* || /$2/ = */../* ]]; then resolved=$(realpath -ms -- "$resolved"); fi
}

pom_references() {
  awk -f "$here/launcher/java_pom.awk" "$1"
}

# Sets $root to the outermost folder whose POM has $project as a module, directly or not.
find_root() {
  local above=${project%/*} kind path
  root=$project
  while may_be_project "$above"; do
    if [ -f "$above/pom.xml" ]; then
      while read -r kind path; do
        if [ "$kind" != module ]; then continue; fi
        resolve "$above" "$path"
        if [ "$resolved" = "$root" ]; then root=$above; fi
      done < <(pom_references "$above/pom.xml")
    fi
    above=${above%/*}
  done
}

# add_pom module|parent FILE_OR_FOLDER
add_pom() {
  local role=$1 pom=$2 base kind path
  if [ -d "$pom" ]; then pom+=/pom.xml; fi
  if [ ! -f "$pom" ] || [[ ${poms[$pom]:-} = module || ${poms[$pom]:-} = "$role" ]]; then return; fi
  poms[$pom]=$role base=${pom%/*}
  for path in "$base"/{lombok.config,.mvn/{maven.config,jvm.config,extensions.xml}}; do
    if [ -f "$path" ]; then build_inputs+=("$path"); fi
  done
  for path in "$base"/src/*; do
    if [[ $role = module && -e $path && ${path##*/} != @(test|it|site) ]]; then
      build_inputs+=("$path") has_code=true
    fi
  done
  while read -r kind path; do
    resolve "$base" "$path"
    if [ "$kind" = parent ] || [ "$kind" = "$role" ]; then
      add_pom "$kind" "$resolved"
    elif [[ $kind = input && -e $resolved && $base/ != "${resolved%/}"/* ]]; then
      build_inputs+=("$resolved")
      if [[ $role = module && -d $resolved ]]; then has_code=true; fi
    fi
  done < <(pom_references "$pom")
}

# Sets $root, $poms, $build_inputs, $has_code and $project_digest for $project.
read_project() {
  declare -gA poms=()
  build_inputs=() has_code=false
  find_root
  add_pom module "$root"
  project_digest=$(
    find -L "${!poms[@]}" "${build_inputs[@]}" \( -name '.*' -o -name node_modules \) -prune -o \
      -type f ! -name '*~' ! -name '*.log' ! -name '*.tmp' -print0 2>/dev/null |
      LC_ALL=C sort -z | xargs -0 cksum -- 2>/dev/null | sha256sum || true
  )
}
