# shellcheck shell=bash disable=SC2154  # build sets the variables
# Builds the Python clients. A client always runs with the interpreter that built it.

case "$name" in
  kazoo) title=kazoo package=kazoo ;;
  redis_py) title=redis-py package=redis ;;
esac
python=${LOCKMARK_PYTHON:-python3}

interpreter() {
  "$python" -c 'import shlex, sys; print(shlex.quote(sys.executable))'
}

inputs() {
  cat "$here/python/${name}_adapter.py" "$here/sdk/python/lockmark.py"
  interpreter 2>/dev/null || true
}

make_client() {
  need "$python"
  "$python" -m pip install --quiet --disable-pip-version-check --target "$to/lib" \
    "$package==$version" || fail "pip could not install $title $version"
  copy "$here/python/${name}_adapter.py" "$here/sdk/python/lockmark.py" "$to"
  write_adapter <<END
export PYTHONPATH="\$here/lib"
exec $(interpreter) "\$here/${name}_adapter.py"
END
  echo "$title $version" >"$to/version"
}
