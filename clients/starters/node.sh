# shellcheck shell=bash disable=SC2154,SC2034  # init sets and uses the variables
# Chooses a JavaScript or TypeScript adapter. In a project, it gets a folder that the project's
# build does not compile and that npm does not publish.

templates=$here/starters/node

# The types for editors and tsc. At run time, the launcher provides the library itself.
add_declarations() {
  local edit='s/^./  &/; 1i// The types of the library that lockmark provides when it starts the'
  edit+=$' adapter.\\ndeclare module "lockmark" {\n$a}'
  add "$here/sdk/node/lockmark/index.d.ts" "$1/lockmark.d.ts" "$edit"
}

manifest_has() {
  [ -f "$project/package.json" ] && [[ $(tr -d ' \t\r\n' <"$project/package.json") =~ $1 ]]
}

# Sets $target, and $notice if that is not the folder that the user would expect.
choose_target() {
  target=$folder
  if [ "$project" -ef "$folder" ]; then target=$folder/lockmark; fi
  if [ ! -f "$project/tsconfig.json" ] || [[ $target =~ (^|/)\.[^./] ]]; then return; fi
  command -v node >/dev/null || fail "node is not installed or not on PATH"
  node "$templates/would_compile.cjs" "$project" "$target/my_lock.ts" || return 0
  notice="The folder is hidden, because your tsconfig.json would compile ${target#./}/."$'\n'
  target=$folder/.lockmark
}

add_adapter() {
  local source=$templates/outline.js.in edit shown
  shown=$(printf %q "${adapter#./}" | sed 's/[\\&|]/\\&/g')
  edit="s|--client my_lock\\..s|--client $shown|; s/local:redis/local:$backend/; /@ts-nocheck/d"
  advice="Fill in connect, acquire and release with calls to your lock, and then run:"
  if [[ $backend != redis && $type = js ]]; then
    source=$example/my_lock.js
    library=$(sed -nE 's/^ {4}"(.+)": "(.+)"$/\1@\2/p' "$example/package.json")
    advice="Replace the lock calls with those of your project, and then run:"
  elif [ "$backend" = redis ] && manifest_has '"ioredis":"[~^]?([5-9]|[1-9][0-9])[."]'; then
    source=$here/examples/node/my_lock.js
    if [ "$type" = ts ]; then source=$templates/redis_lock.ts.in; fi
    advice="Replace the lock calls with those of your project, and then run:"
  fi
  if [ "$type" = ts ] || manifest_has '"type":"module"'; then
    edit+='; /^"use strict";$/d; s/^const lockmark = .*/import { run } from "lockmark";/'
    edit+='; s/^lockmark\.run(/run(/; /= require(/s/\(\w\): /\1 as /'
    edit+='; s/^const \(.*\) = require(\(.*\));$/import \1 from \2;/'
  fi
  add "$source" "$adapter" "$edit"
}

add_to_project() {
  local target notice='' root
  choose_target
  adapter=$target/my_lock.$type
  add_adapter
  add_declarations "$target"
  if [ -f "$project/tsconfig.json" ]; then
    root=$(realpath -m --relative-to="$target" "$project")
    add "$templates/tsconfig.json" "$target/tsconfig.json" "s|PROJECT|$root|"
  elif [ "$type" = ts ]; then
    add "$templates/standalone_tsconfig.json" "$target/tsconfig.json"
  else
    add "$templates/standalone_tsconfig.json" "$target/jsconfig.json" '/"strict"/d'
  fi
  # In a folder with other files, it would hide those from npm too.
  if [ -z "$(ls -A -- "$target" 2>/dev/null)" ]; then
    add "$templates/npmignore" "$target/.npmignore"
  fi
  if grep -qsE "project\"?: *\[?[\"'].*tsconfig" "$project"/{eslint.config.*,.eslintrc*}; then
    notice+="ESLint names its tsconfig files, so add ${target#./}/tsconfig.json to its"
    notice+=$' parserOptions.project.\n'
  fi
  advice=$notice$advice
}

project=$(find_upward package.json tsconfig.json) || project=
type=js
if [[ $language = typescript || (-n $project && -f $project/tsconfig.json) ]]; then type=ts; fi
adapter=$folder/my_lock.$type
# A folder that already has the example is not a project, so init refuses to write it again.
if [ -n "$project" ] && [ ! -e "$adapter" ]; then
  add_to_project
elif [ "$type" = ts ]; then
  add "$templates/redis_lock.ts.in" "$adapter"
  add "$templates/package.json" "$folder/package.json"
  add "$templates/standalone_tsconfig.json" "$folder/tsconfig.json"
  add_declarations "$folder"
else
  add_example
fi
