# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Python adapter. If the requirements.txt beside the file names a local library, or a
# package that the interpreter lacks, the requirements are installed into the cache.

python_requirements() {
  "$python" "$here/launcher/python_requirements.py" "$folder/requirements.txt" "$entry" ||
    fail "cannot read $folder/requirements.txt"
}

python_packages() {
  echo "lockmark: installing the packages in $folder/requirements.txt"
  rm -rf "${entry:?}/lib"
  cd "$folder/" || exit
  # setuptools would reuse the files of an earlier build in the library's build folder.
  local build=.lockmark-build-${entry##*-} status=0 library
  printf '[build]\nbuild_base = %s\n' "$build" >"$entry/setuptools.cfg"
  DIST_EXTRA_CONFIG=$entry/setuptools.cfg "$python" -m pip install --quiet \
    --disable-pip-version-check --target "$entry/lib" \
    -r "$plan/requirements.txt" -c "$plan/constraints.txt" || status=$?
  while IFS= read -r library; do
    if [ -d "$library" ]; then rm -rf -- "${library:?}/$build"; fi
  done <"$plan/local"
  [ $status -eq 0 ] || fail "pip could not install the packages in $folder/requirements.txt"
}

describe() {
  "$python" "$here/launcher/python_dependencies.py" "$file" ${plan:+"$plan/requirements.txt"}
}

need "${LOCKMARK_PYTHON:-python3}"
python=$(command -v "${LOCKMARK_PYTHON:-python3}")
if [[ $python != /* ]]; then python=$PWD/$python; fi
search_path=${PYTHONPATH:-} plan=
if [ -f "$folder/requirements.txt" ]; then
  interpreter="$python ${PYENV_VERSION:-} ${PYTHONPATH:-}"
  cached python_requirements "$interpreter $sources" "$folder/requirements.txt"
  plan=$entry
  if [ -s "$plan/local" ]; then
    cached python_packages "$interpreter $sources" "$plan"/{requirements,constraints}.txt
    # PYTHONPATH may lead to another checkout of the same library.
    search_path=$entry/lib${search_path:+:$search_path}
  elif [ -s "$plan/missing" ]; then
    cached python_packages "$interpreter" "$plan"/{requirements,constraints}.txt
    search_path+=${search_path:+:}$entry/lib
  fi
fi
export PYTHONPATH=$here/sdk/python${search_path:+:$search_path}

if [ -e "$folder/lockmark.py" ] || [ -e "$folder/lockmark/__init__.py" ]; then
  # Python searches the script's folder first, where this name would hide the helper.
  start "$python" -c 'import os, runpy, sys
sys.path[:1] = [sys.argv[1], os.path.dirname(sys.argv[2])]
del sys.argv[:2]
runpy.run_path(sys.argv[0], run_name="__main__")' "$here/sdk/python" "$file"
fi
start "$python" "$file"
