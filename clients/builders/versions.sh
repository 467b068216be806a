# shellcheck shell=bash disable=SC2154  # build sets the variables
# Compares and chooses the versions of the client $name, in the same way for every package manager.
# A series is a prefix such as 5 or 5.2, and the empty series contains all versions.

version_pattern='^([0-9]{1,9})(\.([0-9]{1,9}))?(\.([0-9]{1,9}))?([^0-9].*)?$'

# version_in NAME@VERSION: prints the version without a leading v.
version_in() {
  local version=${1#*@}
  printf '%s\n' "${version#v}"
}

# parse_version VERSION: sets $release and $rank, which sort as text, and $stable.
parse_version() {
  [[ $1 =~ $version_pattern ]] || return 1
  local parts=("${BASH_REMATCH[@]}") stage number
  printf -v release '%09d.%09d.%09d' $((10#${parts[1]})) $((10#${parts[3]:-0})) \
    $((10#${parts[5]:-0}))
  [[ ${parts[6],,} =~ ^[-._]?([a-z]*)[-._]?([0-9]{0,9}) ]]
  stage=${BASH_REMATCH[1]} number=$((10#${BASH_REMATCH[2]:-0}))
  case "${parts[6],,}" in
    '' | +* | .[0-9]* | .release | .final | .post*) stable=1 stage= ;;
    *) stable=0 ;;
  esac
  # The stages dev, alpha, beta, milestone and rc are otherwise in alphabetical order.
  printf -v rank '%s.%d.%s.%09d' "$release" "$stable" "${stage/#dev/0}" "$number"
}

# series_of TEXT: prints the series for 5, 5.2, 5.x or latest, and fails for a full version.
series_of() {
  case "$1" in latest | LATEST | RELEASE) return 0 ;; esac # Maven has its own names
  [[ $1 =~ ^([0-9]{1,9}(\.[0-9]{1,9})?)(\.[xX]){0,2}$ ]] && echo "${BASH_REMATCH[1]}"
}

# in_series SERIES VERSION
in_series() {
  [[ -z $1 || $2 = "$1" || $2 = "$1"[!0-9]* ]]
}

# is_supported VERSION
is_supported() {
  local lowest last exceptions exception release rank stable floor
  read -ra exceptions <<<"${exceptions_of[$name]}"
  for exception in "${exceptions[@]}"; do
    # shellcheck disable=SC2053  # an exception can be a pattern
    if [[ $1 = $exception ]]; then return 0; fi
  done
  lowest=${lowest_of[$name]} last=${last_major_of[$name]}
  parse_version "$lowest"
  floor=$release
  parse_version "$1" || return 1
  [[ ! $release < $floor ]] && { [ "$last" = - ] || ((10#${release%%.*} <= last)); }
}

# single_versions: prints the supported versions outside the range.
single_versions() {
  tr ' ' '\n' <<<"${exceptions_of[$name]}" | grep '^[0-9.]\+$' || true
}

# supports_series SERIES: whether any version in it would be supported.
supports_series() {
  local version
  if [ -z "$1" ] || is_supported "$1.999999999.999999999"; then return 0; fi
  for version in $(single_versions); do
    if in_series "$1" "$version"; then return 0; fi
  done
  return 1
}

supported_range() {
  local lowest=${lowest_of[$name]} last=${last_major_of[$name]} version
  for version in $(single_versions); do printf '%s, and ' "$version"; done
  case "$last" in
    -) echo "$lowest or later" ;;
    "$lowest") echo "$last.x" ;;
    *) echo "$lowest to $last.x" ;;
  esac
}

# rank_supported: reads versions and prints "RANK STABLE VERSION" for the supported ones, newest
# first. Of two spellings, such as beta.2 and beta2, the one with the separator comes first.
rank_supported() {
  local version release rank stable
  while read -r version; do
    if is_supported "$version" && parse_version "$version"; then echo "$rank $stable $version"; fi
  done | LC_ALL=C sort -u -k1,1r -k3,3
}

# newest_in SERIES: reads versions and prints the newest supported one in the series, if any. That
# is a prerelease only if the series has no stable version.
newest_in() {
  local stable version prerelease=
  while read -r _ stable version; do
    in_series "$1" "$version" || continue
    if [ "$stable" = 1 ]; then
      echo "$version"
      return
    fi
    prerelease=${prerelease:-$version}
  done <<<"$(rank_supported)"
  echo "$prerelease"
}

# nearest_to VERSION: reads versions and prints up to three on each side. It leaves out prereleases,
# unless they belong to VERSION or are the default.
nearest_to() {
  local release rank stable version wanted own older=() newer=()
  parse_version "${1:-999999999}"
  wanted=$rank own=$release
  while read -r rank stable version; do
    [[ $stable = 1 || $rank = "$own".* || $version = "${default_of[$name]}" ]] || continue
    if [[ $rank > $wanted ]]; then
      newer=("$version" "${newer[@]:0:2}")
    elif [ ${#older[@]} -lt 3 ]; then
      older=("$version" "${older[@]}")
    fi
  done <<<"$(rank_supported)"
  version="${older[*]}${older:+${newer:+ }}${newer[*]}"
  echo "${version// /, }"
}
