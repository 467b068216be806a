# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Python adapter with the code and the virtual environment of its project. If the project
# names a local library, or a package that the interpreter lacks, its requirements are installed
# into the cache.

# shellcheck source=clients/launcher/python_project.sh
. "$here/launcher/python_project.sh"

# find_environment FOLDER: sets $environment to the nearest virtual environment, if there is one.
find_environment() {
  local place=$1 name
  while true; do
    for name in .venv venv; do
      if [ -f "$place/$name/pyvenv.cfg" ]; then environment=$place/$name && return; fi
    done
    go_up || return 0
  done
}

# A second checkout often has no environment, and must get the same interpreter as the first.
find_python() {
  environment=
  if [ -z "${LOCKMARK_PYTHON:-}" ]; then
    find_environment "$folder"
    environment=${environment:-${VIRTUAL_ENV:-}}
    if [[ -z $environment && -n $project ]]; then find_environment "$PWD"; fi
  fi
  if [ -n "$environment" ]; then
    python=$environment/bin/python
    [ -x "$python" ] || fail "cannot run $name: $python is missing or broken;" \
      "create the virtual environment again, or set LOCKMARK_PYTHON to another interpreter"
  else
    need "${LOCKMARK_PYTHON:-python3}"
    python=$(command -v "${LOCKMARK_PYTHON:-python3}")
  fi
  if [[ $python != /* ]]; then python=$PWD/$python; fi
}

python_requirements() {
  "$python" -B "$here/launcher/python_requirements.py" "$project" "$entry" ||
    fail "cannot read the requirements of $project"
}

python_packages() {
  echo "lockmark: installing the packages in $manifest"
  # shellcheck source=clients/launcher/pip.sh
  . "$here/launcher/pip.sh"
  rm -rf "${entry:?}/lib"
  cd "$project/" || exit
  # setuptools would reuse the files of an earlier build in the library's build folder.
  local build=.lockmark-build-${entry##*-} status=0 library advice=
  printf '[build]\nbuild_base = %s\n' "$build" >"$entry/setuptools.cfg"
  DIST_EXTRA_CONFIG=$entry/setuptools.cfg pip_install "$python" "$entry/lib" \
    -r "$plan/requirements.txt" -c "$plan/constraints.txt" || status=$?
  while IFS= read -r library; do
    if [ -d "$library" ]; then rm -rf -- "${library:?}/$build"; fi
  done <"$plan/local"
  if [ "$manifest" != "$folder/requirements.txt" ]; then
    advice="; install them for $python, or list what $name needs in $folder/requirements.txt"
  fi
  [ $status -eq 0 ] || fail "pip could not install the packages in $manifest$advice"
}

# Puts the project's code and its missing requirements into $search_path.
use_project() {
  local interpreter="$python ${PYENV_VERSION:-} ${PYTHONPATH:-}" others root
  local settings=${python%/*/*}/pyvenv.cfg # changes if the environment is created again
  manifest=$project/requirements.txt
  if [ ! -f "$manifest" ]; then manifest=$project/pyproject.toml; fi
  cached python_requirements "$interpreter $project $sources" "$manifest" "$settings"
  plan=$entry
  # PYTHONPATH or an editable installation may lead to another checkout of the same code.
  mapfile -t others <"$plan/roots"
  for root in "$project" "$project/src" "${others[@]}"; do
    # Python itself searches the adapter's folder.
    if [[ -d $root && $root != "$folder" ]]; then search_path=$root:$search_path; fi
  done
  local contents=("$plan"/{requirements,constraints}.txt "$settings")
  if [ -s "$plan/local" ]; then
    cached python_packages "$interpreter $sources" "${contents[@]}"
    search_path=$entry/lib:$search_path
  elif [ -s "$plan/missing" ]; then
    cached python_packages "$interpreter" "${contents[@]}"
    search_path+=$entry/lib:
  fi
}

describe() {
  "$python" "$here/launcher/python_dependencies.py" "$file" \
    ${plan:+"$plan/requirements.txt" "$project" "$project/src"}
}

if [[ $folder/ = */../* || $folder/ = */./* ]]; then folder=$(realpath -s -- "$folder"); fi
search_path=${PYTHONPATH:+$PYTHONPATH:} plan= # each folder ends with a colon
find_project
find_python
if [ -n "$project" ]; then use_project; fi
search_path=$here/sdk/python:$search_path
export PYTHONPATH=${search_path%:}

if [ -e "$folder/lockmark.py" ] || [ -e "$folder/lockmark/__init__.py" ]; then
  # Python searches the script's folder first, where this name would hide the helper.
  start "$python" -c 'import os, runpy, sys
def report(kind, error, frames):
    while frames and frames.tb_frame.f_code.co_filename != script:
        frames = frames.tb_next
    sys.__excepthook__(kind, error.with_traceback(frames), frames)
sys.excepthook, script = report, sys.argv[2]
sys.path[:1] = [sys.argv[1], os.path.dirname(script)]
del sys.argv[:2]
runpy.run_path(script, run_name="__main__")' "$here/sdk/python" "$file"
fi
start "$python" "$file"
