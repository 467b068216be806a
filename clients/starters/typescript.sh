# shellcheck shell=bash disable=SC2154,SC2034  # init sets and uses the variables
# shellcheck source=clients/starters/node.sh
. "$here/starters/node.sh"
