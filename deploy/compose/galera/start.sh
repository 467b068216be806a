#!/bin/sh
# Starts a Galera node. The first node bootstraps the cluster when it starts for the first time.
# In all other cases, the node joins the existing cluster.
set -eu
if [ "${LOCKMARK_FOUNDS:-no}" = yes ] && [ ! -e /var/lib/mysql/grastate.dat ]; then
  set -- "$@" --wsrep-new-cluster
fi
exec docker-entrypoint.sh "$@"
