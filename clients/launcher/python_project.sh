# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Finds the project of a Python adapter.
# lockmark embeds this file and calls print_python_project (drivers/exec/sources).

# Moves $place to its parent, unless that is a home folder, a shared one such as /tmp, or outside
# an agent's copy of the adapter.
go_up() {
  if [ "$place" -ef "${LOCKMARK_ADAPTER_COPY:-}" ]; then return 1; fi
  place=${place%/*}
  [ -n "$place" ] && [ ! -k "$place" ] && [ ! "$place" -ef ~ ]
}

# Sets $project to the nearest folder with a manifest, or to nothing.
find_project() {
  local place=$folder
  project=
  until [ -f "$place/requirements.txt" ] || [ -f "$place/pyproject.toml" ] ||
    [ -f "$place/setup.py" ]; do
    if [ -e "$place/.git" ] || ! go_up; then return 0; fi
  done
  project=${place:-/}
}

print_python_project() {
  find_project
  if [ -n "$project" ]; then printf '%s\0' "$project"; fi
}
