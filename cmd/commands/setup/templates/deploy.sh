#!/bin/sh
# Sends each node its folder over ssh, and runs install.sh there, one node after the other. It stops at the
# first failure, and can be repeated. It logs in as root, or as $DEPLOY_USER and then uses sudo.
#
#   sh deploy.sh            installs what has changed
#   sh deploy.sh node-2 ... does so only on these nodes, as when another is down
#   sh deploy.sh --finish   after init --from: closes the cluster to clients and nodes without credentials
set -eu
CDPATH='' cd "$(dirname "$0")"

# This runs on a node, and unpacks into a directory that only its owner can read.
# shellcheck disable=SC2016
unpack='set -e; files=$(mktemp -d); leave() { rm -r "$files"; }; trap leave EXIT; cd "$files"
  tar -xf - --no-same-owner --no-overwrite-dir;'

deploy() {
  while read -r folder host _ || [ -n "$folder" ]; do
    case " ${only:-$folder} " in *" $folder "*) ;; *) continue ;; esac
    echo "$folder on $host"
    # The option -h sends the files that the links name. The pipe would hide that one of them is missing.
    tar -chf /dev/null -C "$folder" .
    tar -chf - -C "$folder" . | ssh "${DEPLOY_USER:-root}@$host" "$unpack" "${DEPLOY_USER:+sudo}" sh install.sh
  done <nodes.txt
}

only=
case $* in
"") ;;
node-*)
  for folder; do
    cut -d ' ' -f 1 nodes.txt | grep -qxF -- "$folder" || { echo "deploy.sh: $folder is not in nodes.txt" >&2 && exit 2; }
  done
  only=$*
  ;;
--finish | "--finish --disconnect")
  # Nothing is closed unless the administrator can log in, and every node has had its first restart.
  clients=$(chronik-server client list --of ANONYMOUS --command-config admin.properties)
  if [ "$*" = --finish ] && echo "$clients" | grep ' kafka '; then
    echo "deploy.sh: these clients still use the open listener; --finish --disconnect shuts them out" >&2 && exit 1
  fi
  deploy >/dev/null
  for folder in node-*/; do touch "${folder}finish"; done
  ;;
*) echo "usage: sh deploy.sh [node-ID... | --finish [--disconnect]]" >&2 && exit 2 ;;
esac
deploy
