# shellcheck shell=bash
# Installs Python packages into a folder, for the launcher and for `lockmark fetch`.

# find_pip PYTHON: sets the array $pip to a command that installs packages for this interpreter.
# Virtual environments made by uv, or with --without-pip, have no pip of their own.
find_pip() {
  local has_pip='import importlib.util, sys; sys.exit(not importlib.util.find_spec("pip"))' base
  pip=("$1" -m pip install --disable-pip-version-check)
  if "$1" -c "$has_pip"; then return; fi
  base=$("$1" -c 'import sys
print("{}/bin/python{}.{}".format(sys.base_prefix, *sys.version_info))')
  if [ -x "$base" ] && "$base" -c "$has_pip"; then
    pip[0]=$base
  elif command -v uv >/dev/null; then
    pip=(uv pip install --python "$1")
  elif python3 -m pip --help 2>/dev/null | grep -e '--python ' >/dev/null; then
    pip=(python3 -m pip --python "$1" install --disable-pip-version-check)
  else
    echo "lockmark: $1 has no pip; install pip or uv" >&2
    return 1
  fi
}

# pip_install PYTHON TARGET ARGUMENT...: keeps the user's index and proxy, but overrides the
# settings that choose or restrict the destination, including those in pip.conf.
pip_install() {
  local pip
  find_pip "$1" || return
  # Only options can cancel a prefix or a root in pip.conf.
  if [ "${pip[0]}" != uv ]; then pip+=(--prefix= --root=/); fi
  env -u PIP_PREFIX -u PIP_ROOT -u PIP_TARGET -u PIP_REQUIRE_VENV -u PIP_PYTHON \
    PIP_USER=false PIP_REQUIRE_VIRTUALENV=false PIP_ROOT_USER_ACTION=ignore \
    "${pip[@]}" --quiet --target "$2" "${@:3}"
}
