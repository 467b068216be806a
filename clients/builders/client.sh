# shellcheck shell=bash disable=SC2154  # build and the builders set the variables
# Chooses the version of one client, builds it in $out, and explains a failure.
#
# The builder of each language uses $name, sets $title, $manager (its package manager) and $tools
# (the programs that it needs), and defines these functions:
#   list_versions   prints the library's published versions. It may use the folder $to.
#   inputs          prints all that the result depends on, besides the helper library in $sdk
#   make_client     builds $version in $to
#   finish          optional; runs once the client is in its final $folder

# Prints the log without the package managers' progress lines and general advice, and without the
# credentials of a registry.
show_log() {
  sed -E -e 's/\x1b\[[0-9;]*m//g' -e 's|://[^/[:space:]]*@|://***@|g' \
    -e '/^\s*$/d; /^go: (downloading|creating|to add|added|upgraded) /d; /^\s*go mod tidy$/d' \
    -e '/^\[INFO\]/d; /^\[ERROR\]\s*($|To see the full|Re-run Maven|For more info|\[Help)/d' \
    -e '/^WARNING: pip index is currently an experimental/d' \
    -e '/^npm (error|ERR!) A complete log/d; s/ -> \[Help [0-9]\]$//; s/^/  /' "$log" |
    awk 'NR <= 12 { print; next } { rest[NR] = $0 }
      END {
        if (NR > 20) print "  ..."
        for (n = NR > 20 ? NR - 7 : 13; n <= NR; n++) print rest[n]
      }'
}

# give_up MESSAGE
give_up() {
  { echo "$client: $1"; show_log; echo "  the full log is in $log"; } >&2
  exit 1
}

# logged FUNCTION: runs it in a new, empty folder $to, with its errors in the log, and sets $status.
# Testing the status with `if` would turn off `set -e` inside the function.
logged() {
  rm -rf "$to"
  mkdir "$to"
  set +e
  (set -e; need "${tools[@]}"; "$1") 2>>"$log" </dev/null 8>&- 9>&-
  status=$?
  set -e
}

# Sets $published to the versions that the registry lists, or to nothing if it cannot be asked.
find_published() {
  local status
  logged list_versions >"$to.list"
  published=
  if [ "$status" -eq 0 ]; then
    # PyPI allows a version such as 2.2, which is the name of a series here. pip accepts 2.2.0 too.
    published=$(sed -E 's/^[0-9]+$/&.0/; s/^[0-9]+\.[0-9]+$/&.0/' "$to.list")
  fi
  rm -rf "$to" "$to.list"
}

installed_versions() {
  local path
  for path in "$out/$name"@*; do
    if [[ ! -L $path && -x $path/adapter && $path != *.new ]] &&
      ! series_of "${path##*@}" >/dev/null; then
      echo "${path##*@}"
    fi
  done
}

# report_missing VERSION [SUFFIX]. A mirror may lack versions, and pip lists only those that suit
# its interpreter, so the message names the package manager.
report_missing() {
  local nearby
  nearby=$(nearest_to "$1" <<<"$published")
  echo "$client: $manager finds no $title${1:+ $1}${2:-}${nearby:+; nearby versions: $nearby}" >&2
  exit 1
}

# Sets $version to the newest one in $series.
choose_version() {
  find_published
  if [ -n "$published" ]; then
    version=$({ echo "$published"; single_versions; } | newest_in "$series")
    [ -n "$version" ] || report_missing "$series" "${series:+.x}"
    return
  fi
  version=$(installed_versions | newest_in "$series")
  if [ -z "$version" ]; then
    give_up "could not list the versions of $title; try again, or give a full version:"
  fi
  echo "$client: could not check for a newer version, so using the installed $version;" \
    "see $log" >&2
}

# The list is consulted only after a failure, because mirrors serve versions that they do not list.
explain_failure() {
  if [ "$status" -eq "$download_failed" ]; then
    log=/dev/null find_published
    if [ -n "$published" ] && ! { echo "$published"; single_versions; } | grep -Fxq -- "$version"
    then
      report_missing "$version"
    fi
  fi
  rm -rf "$to"
  give_up "download or build failed:"
}

# Builds $version in $folder, unless it is already there.
update_folder() {
  local fingerprint status
  fingerprint=$({
    cat "$here/build" "$here/builders/common.sh" "$builder"
    digest_folder "$sdk"
    inputs
  } | sha256sum)
  if [ "$(cat "$folder/fingerprint" 2>/dev/null)" != "$fingerprint" ]; then
    logged make_client >>"$log"
    [ "$status" -eq 0 ] || explain_failure
    echo "$title $version" >"$to/version"
    echo "$fingerprint" >"$to/fingerprint"
    rm -rf "$folder"
    mv "$to" "$folder"
  fi
  if declare -F finish >/dev/null; then finish 8>&- 9>&-; fi
}

# Makes the name of a series a link to $folder.
link_series() {
  rm -rf "$to"
  ln -s "${folder##*/}" "$to"
  mv -T "$to" "$out/$client"
}

# build_client NAME[@VERSION]
build_client() {
  local client=$1 name=${1%%@*} folder=$out/$1 to=$out/$1.new log=$out/logs/$1
  local builder=$here/builders/${language_of[$name]}.sh sdk=$here/sdk/${language_of[$name]}
  local version=${default_of[$name]} series published
  if [[ $client = *@* ]]; then version=$(version_in "$client"); fi
  # shellcheck source=/dev/null
  . "$builder"
  exec 9>"$log.lock"
  flock 9
  : >"$log"
  if series=$(series_of "$version"); then
    choose_version
    folder=$out/$name@$version
    exec 8>"$out/logs/$name@$version.lock"
    flock 8
    update_folder
    link_series
  else
    update_folder
  fi
  printf '%-14s %s\n' "$client" "$(cat "$folder/version")"
}
