# shellcheck shell=bash disable=SC2154,SC2034  # init sets and uses the variables
# In a project, the adapter gets no requirements.txt, so that it uses the project's dependencies.
# A type stub takes the place of the helper library for editors and type checkers.

# is_in_package FOLDER: whether a file in it would be shipped with the project.
is_in_package() {
  local relative
  relative=$(realpath -m --relative-to="$project" -- "$1")
  [[ $relative/ = src/* || -e $1/__init__.py || -e $project/${relative%%/*}/__init__.py ]]
}

# setuptools ignores these names when it discovers packages, and would refuse most others.
choose_folder() {
  local name
  for name in benchmarks benchmark tools scripts; do
    folder=$project/$name
    # A manifest would separate the adapter from the project.
    [[ -e $folder/__init__.py || -e $folder/requirements.txt || -e $folder/pyproject.toml ]] ||
      return 0
  done
  fail "cannot choose a folder for the adapter; name one, as in" \
    "lockmark init python tools/locks$backend_option"
}

project=$(find_upward pyproject.toml setup.py requirements.txt) || project=
if [[ -k $project ]]; then project=; fi # a shared folder, such as /tmp
# The quick start runs in lockmark's own checkout, and a second init must not add a second adapter.
if [[ -z $project || -e $folder/my_lock.py || -e $project/clients/starters/python.sh ]]; then
  add_example
else
  if [ "$folder" -ef "$project" ] || is_in_package "$folder"; then choose_folder; fi
  if [ "$backend" = redis ]; then
    add "$here/starters/python/my_lock.py" "$folder/my_lock.py"
  else
    add_example_adapter "$folder/my_lock.py" "$(<"$example/requirements.txt")"
  fi
  add "$here/starters/python/lockmark.pyi" "$folder/lockmark.pyi"
  advice="Replace the lock calls with those of your project, and then run:"
fi
adapter=$folder/my_lock.py
