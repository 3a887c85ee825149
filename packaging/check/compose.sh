#!/usr/bin/env bash
# compose.sh DIST: starts what each Compose file says, in networks with the names that it gives to its services.
# DIST has the files as "docker compose config --format json" prints them.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/container.sh"
image=$(mktemp -d)
unpack "$1" "$image"
ip link add switch type bridge
ip link set switch up

for file in "$1"/compose/*.json; do
  echo "${file##*/}"
  mapfile -t services < <(jq --raw-output '.services | keys[]' "$file")
  hosts=$(for i in "${!services[@]}"; do echo "10.9.0.$((i + 1)) ${services[i]}"; done)
  containers=()
  for i in "${!services[@]}"; do
    name=${services[i]} root=$(mktemp -d)
    cp --archive "$image/." "$root"
    mkdir "$root/etc/chronik"
    jq --raw-output '.configs.settings.content' "$file" >"$root/etc/chronik/chronik.toml"
    echo "$hosts" >>"$root/etc/hosts"
    mapfile -t given < <(jq --raw-output --arg name "$name" \
      '.services[$name].environment | to_entries[] | "\(.key)=\(.value)"' "$file")
    ip netns add "$name"
    ip link add "port$i" type veth peer name eth0 netns "$name"
    ip link set "port$i" master switch up
    ip -n "$name" address add "10.9.0.$((i + 1))/24" dev eth0
    ip -n "$name" link set lo up
    ip -n "$name" link set eth0 up
    in_image "$root" "${given[@]}"
    mount -t proc proc "$root/proc"
    ip netns exec "$name" "${inside[@]}" "${command[@]}" 2>"/run/$name.log" &
    containers+=($!)
  done
  last=(ip netns exec "$name" "${inside[@]}" /usr/bin/chronik) # it knows how all of them are
  until_well "${last[@]}" cluster status || { tail /run/*.log; exit 1; }
  # As a container beside them: from the first node to the last one.
  client() { "${last[@]}" "$@" --server "${services[0]}:19092"; }
  echo hello | client write greetings
  [ "$(client read greetings)" = hello ]
  if [[ $file == *-registry.json ]]; then
    echo '"string"' >"$root/greeting.avsc"
    client schema add greetings-value /greeting.avsc
    [[ $(client schema list) == *greetings-value* ]]
  fi
  kill -TERM "${containers[@]}"
  for container in "${containers[@]}"; do wait "$container" || { tail /run/*.log; exit 1; }; done
  for i in "${!services[@]}"; do
    ip link delete "port$i" # Deleting its namespace would free the name only later.
    ip netns delete "${services[i]}"
  done
done
