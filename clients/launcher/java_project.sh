# shellcheck shell=bash disable=SC2154,SC2034  # launch and java.sh set and use the variables
# Finds the Maven project of an adapter, and the files that its build reads.
# lockmark embeds this file and calls print_maven_inputs (drivers/exec/sources).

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
  if [[ /$2/ =~ /\.{0,2}/ ]]; then resolved=$(realpath -ms -- "$resolved"); fi
}

# Prints the relative paths in a pom.xml as lines of "parent PATH", "module PATH" and "input PATH".
pom_references() {
  awk 'BEGIN { RS = "<" }
    {
      tag = name = $0
      sub(/>.*/, "", tag)
      sub(/^[^>]*>[ \t\r\n]*/, "", name)
      sub(/[ \t\r\n]+$/, "", name)
      sub(/^\$[{](project\.)?basedir[}]\//, "", name)
      if (name ~ /^\/|[$\n]/) name = ""
      lower = tolower(tag)
      is_input = lower ~ /(directory|dir|file|location|path|root|source|spec)$/ &&
        lower !~ /[\/ ]|output|test|generated|working|target/
    }
    tag == "resource" || tag == "/resource" { in_resource = tag == "resource" }
    tag == "directory" { is_input = in_resource }
    tag == "parent" { parent = "../pom.xml" }
    tag ~ /^relativePath/ { parent = name; next }
    tag == "module" && name != "" { print "module", name }
    is_input && name != "" && name !~ /^target$|target\// { print "input", name }
    END { if (parent != "") print "parent", parent }' "$1"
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

# add_input FOLDER NAME: adds an existing file or folder, unless it contains FOLDER.
add_input() {
  resolve "$1" "$2"
  [[ -e $resolved && $1/ != "${resolved%/}"/* ]] || return 1
  build_inputs+=("$resolved") references+=("$1" "$2")
}

# add_pom module|parent FILE_OR_FOLDER
add_pom() {
  local role=$1 pom=$2 base kind path modules=()
  if [ -d "$pom" ]; then pom+=/pom.xml; fi
  if [ ! -f "$pom" ] || [[ ${poms[$pom]:-} = module || ${poms[$pom]:-} = "$role" ]]; then return; fi
  poms[$pom]=$role base=${pom%/*} references+=("$pom" "")
  for path in lombok.config .mvn/{maven.config,jvm.config,extensions.xml}; do
    add_input "$base" "$path" || true
  done
  while read -r kind path; do
    resolve "$base" "$path"
    case $kind in
      parent) add_pom parent "$resolved" ;;
      module) modules+=("$resolved") ;;
      input) if add_input "$base" "$path" && [[ $role = module && -d $resolved ]]; then
        has_code=true
      fi ;;
    esac
  done < <(pom_references "$pom")
  if [ "$role" = parent ]; then return; fi
  for path in "$base"/src/*; do
    if [[ ${path##*/} = @(test|it|site) ]]; then continue; fi
    if add_input "$base" "src/${path##*/}"; then has_code=true; fi
  done
  for path in "${modules[@]}"; do add_pom module "$path"; done
}

# Sets $root, $poms, $build_inputs, $references and $has_code for $project.
read_project() {
  declare -gA poms=()
  build_inputs=() references=() has_code=false
  find_root
  add_pom module "$root"
}

# Prints two fields for each input: a POM's folder and a relative path, or a POM and nothing.
print_maven_inputs() {
  if ! nearest_project "$folder" || [ ! -f "$project/pom.xml" ]; then return 0; fi
  read_project
  printf '%s\0' "${references[@]}"
}
