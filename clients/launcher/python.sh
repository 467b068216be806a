# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Python adapter. If the interpreter lacks a package in the requirements.txt beside the
# file, the requirements are installed into the cache.

python_packages() {
  if "$python" "$here/launcher/has_requirements.py" "$folder/requirements.txt"; then return; fi
  echo "lockmark: installing the packages in $folder/requirements.txt"
  rm -rf "${entry:?}/lib"
  cd "$folder/" || exit
  "$python" -m pip install --quiet --disable-pip-version-check --target "$entry/lib" \
    -r requirements.txt || fail "pip could not install the packages in $folder/requirements.txt"
}

need "${LOCKMARK_PYTHON:-python3}"
python=$(command -v "${LOCKMARK_PYTHON:-python3}")
if [[ $python != /* ]]; then python=$PWD/$python; fi
search_path=$here/sdk/python${PYTHONPATH:+:$PYTHONPATH}
if [ -f "$folder/requirements.txt" ]; then
  cached python_packages "$python ${PYENV_VERSION:-} ${PYTHONPATH:-}" "$folder/requirements.txt"
  search_path+=:$entry/lib
fi
export PYTHONPATH=$search_path

if [ -e "$folder/lockmark.py" ] || [ -e "$folder/lockmark/__init__.py" ]; then
  # Python searches the script's folder first, where this name would hide the helper.
  start "$python" -c 'import os, runpy, sys
sys.path[:1] = [sys.argv[1], os.path.dirname(sys.argv[2])]
del sys.argv[:2]
runpy.run_path(sys.argv[0], run_name="__main__")' "$here/sdk/python" "$file"
fi
start "$python" "$file"
