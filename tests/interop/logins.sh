#!/usr/bin/env bash
# Clients come in over TLS, by each mechanism that they have and by a certificate, to a node of their own that lets nobody
# else in. `interop issuer` makes the certificates and gives out tokens; see go/logins.
#   logins.sh start WORK          starts issuer and node; ends with its standard input
#   logins.sh CLIENT WORK [COMMAND...]    runs one client, tools among them
set -u
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/common.sh"
what=$1 work=$2
shift 2
dir=$work/logins
interop=$work/interop

start() {
  local ports issuer node
  mkdir -p "$dir"
  mapfile -t ports < <("$interop" ports 2)
  "$interop" issuer "$dir" "${ports[@]}" >"$dir/issuer.log" 2>&1 &
  issuer=$!
  until [ -e "$dir/node.toml" ]; do kill -0 "$issuer" 2>/dev/null || { cat "$dir/issuer.log"; return 1; }; sleep 0.1; done
  CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=100ms \
    "$work/chronik-server" start --config "$dir/node.toml" --data-dir "$dir/data" >"$work/logs/node0-logins.log" 2>&1 &
  node=$!
  cat >/dev/null
  kill "$issuer" "$node"
  wait "$node"
}

# tools: the official ones, which take what they need from --command-config.
tools() {
  local classpath=$1 work=$dir
  . "$here/checks.sh"
  expect "log in with PLAIN" '^interop-logins$' tool TopicCommand --list --bootstrap-server "$LOGIN_ADDRESS" \
    --command-config "$dir/plain.properties"
  expect "log in with SCRAM-SHA-512" 'Created topic' tool TopicCommand --create --topic interop-logins-tools \
    --bootstrap-server "$LOGIN_ADDRESS" --command-config "$dir/scram.properties"
  expect "log in with a certificate" 'Completed updating config for user bob' tool ConfigCommand --alter --entity-type users \
    --entity-name bob --add-config 'SCRAM-SHA-256=[password=another]' --bootstrap-server "$CERTIFICATE_ADDRESS" \
    --command-config "$dir/cert.properties"
  echo "$passed passed, $failed failed"
}

[ "$what" = start ] && { start; exit; }
until [ -e "$dir/environment" ] || [ "$SECONDS" -ge "$deadline" ]; do sleep 0.1; done
set -a
. "$dir/environment"
set +a
case $what in
  franz | sarama | kafkago) "$interop" logins -client "$what" ;;
  kcat) bash "$here/kcat.sh" logins "$LOGIN_ADDRESS" ;;
  tools) tools "$@" ;;
  *) "$@" ;;
esac
