#!/usr/bin/env bash
# docker.sh DIST: types the Docker commands of docs/start/containers.md, and looks for the output that the page shows.
# The function docker does the engine's part with the unpacked image, and refuses options that it does not know.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/container.sh"
root=$(mktemp -d)
unpack "$1" "$root"
mount -t proc proc "$root/proc"
in_image "$root"

docker() { "docker_$1" "${@:2}"; }

docker_run() {
  while [ $# -gt 1 ]; do
    case "$1 $2" in
      '-d '*) shift ;;
      '--name '*) name=$2 && shift 2 ;;
      '-p 127.0.0.1:9092:9092') shift 2 ;; # The trial shares the network of the container.
      '-v '*) jq --exit-status --arg path "${2#*:}" '.config.Volumes | has($path)' "$config" && shift 2 || return ;;
      *) echo "unknown option: $1 $2" >&2 && return 1 ;;
    esac
  done
  jq --exit-status --arg tag "$1" '.[0].RepoTags | index($tag)' "${config%/*}/manifest.json"
  "${inside[@]}" "${command[@]}" 2>/run/container.log &
  container=$!
}

docker_exec() {
  if [ "$1" = -i ]; then shift; fi
  [ "$1" = "$name" ]
  "${inside[@]}" "${@:2}"
}

printed=$(mktemp)
mapfile -t block < <(sed -n '/^```console$/,/^```$/{/^```/!p}' docs/start/containers.md)
for line in "${block[@]}"; do
  if [ "${line:0:2}" = '$ ' ]; then
    echo "   ${line:2}"
    eval "${line:2}" </dev/null >"$printed"
  elif [ "$line" != ... ] && ! grep --quiet --line-regexp --fixed-strings -- "$line" "$printed"; then
    printf 'the page shows\n%s\nbut the output is\n%s\n' "$line" "$(<"$printed")"
    exit 1
  fi
done
kill -TERM "$container"
wait "$container" || { cat /run/container.log; exit 1; }
