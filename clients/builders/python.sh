# shellcheck shell=bash disable=SC2034,SC2154  # shares variables with client.sh
# Builds the Python clients. A client always runs with the interpreter that built it.

# shellcheck source=clients/launcher/pip.sh
. "$here/launcher/pip.sh"

case "$name" in
  kazoo) title=kazoo package=kazoo ;;
  redis_py) title=redis-py package=redis ;;
esac
python=${LOCKMARK_PYTHON:-python3}
manager="pip (for $python)" tools=("$python")

interpreter() {
  "$python" -c 'import shlex, sys; print(shlex.quote(sys.executable))'
}

inputs() {
  cat "$here/python/${name}_adapter.py"
  interpreter 2>/dev/null || true
}

# Prints only the newest version in $series, by letting the installer choose it.
probe_series() {
  series_of "$version" >/dev/null || return
  pip_install "$python" "$to" --no-deps "$package${series:+==$series.*}" >&2
  basename -s .dist-info "$to/$package"-*.dist-info | cut -d - -f 2
}

list_versions() {
  local pip word output index=()
  find_pip "$python"
  for word in "${pip[@]}"; do
    if [ "$word" = install ]; then break; fi
    index+=("$word")
  done
  export PIP_REQUIRE_VIRTUALENV=false PIP_DISABLE_PIP_VERSION_CHECK=true
  if output=$("${index[@]}" index versions --pre --retries 1 "$package" 2>&1); then
    sed -n '/^Available versions: /{s///; s/, /\n/g; p}' <<<"$output"
  elif [[ ${pip[0]} = uv || $output = *'unknown command'* ]]; then
    probe_series  # uv, and pip before 21.2, cannot list versions
  else
    fail "$output"
  fi
}

make_client() {
  pip_install "$python" "$to/lib" "$package==$version" ||
    fail_download "pip could not install $title $version"
  copy "$here/python/${name}_adapter.py" "$to"
  copy_folder "$sdk" "$to/lib"
  write_adapter <<END
export PYTHONPATH="\$here/lib"
exec $(interpreter) "\$here/${name}_adapter.py"
END
}
