#!/usr/bin/env bash
# Clients of the schema registry read each other's records. DIRECTORY is a copy of schemas/ with the clients installed.
#   schemas.sh SERVER DIRECTORY KAFKA_PORT REGISTRY_PORT
# Each client has two commands, which take topics named CLIENT.FORMAT. The format is the extension of the schema files.
#   write TOPIC...   registers and writes versions 1 and 2, and prints "TOPIC refused: WHY" for the incompatible version
#   read TOPIC...    prints the two values of each topic as lines of JSON
set -u -o pipefail
. "$(dirname "$0")/checks.sh"
server=$1 work=$2
export BOOTSTRAP=127.0.0.1:$3 REGISTRY=http://127.0.0.1:$4
cd "$work" || exit
clients=(python confluent kafkajs franz chronik) formats=(avsc proto json) topics=()

chronik() { timeout "$deadline" "$server" "$@" --server "$BOOTSTRAP"; }
chronik_read() { for topic in "$@"; do chronik read "$topic" || return; done; }
chronik_write() {
  local topic format add version why
  for topic in "$@"; do
    format=${topic#*.}
    local -A names=([avsc]=shop.Address)
    add=(chronik schema add --reference "${names[$format]:-address.$format}=address.$format" "$topic-value")
    chronik schema add "address.$format" "testdata/address.$format" || return
    for version in 1 2; do
      "${add[@]}" "testdata/order-$version.$format" || return
      chronik write "$topic" "testdata/value-$version.json" --value-subject "$topic-value" || return
    done
    why=$("${add[@]}" "testdata/order-incompatible.$format" 2>&1) || echo "$topic refused: ${why//$'\n'/ }"
  done
}

client() { # client NAME write|read TOPIC...
  case $1 in
    python) timeout "$deadline" venv/bin/python client.py "${@:2}" ;;
    confluent | kafkajs) timeout "$deadline" node client.js "$@" ;;
    franz) ./franz "${@:2}" ;;
    chronik) "chronik_$2" "${@:3}" ;;
  esac
}

check() { # check NAME COMMAND...: the command succeeds
  if "${@:2}" >output 2>&1; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    echo "FAIL schemas: $1"
    tail -n 40 output
  fi
}
writes() { client "$1" write "${formats[@]/#/$1.}" >"$1.log"; }
reads_all() { # Only Avro can show an absent field as null.
  client "$1" read "${topics[@]}" | venv/bin/python -X utf8 -m json.tool --json-lines --sort-keys --compact --no-ensure-ascii |
    sed 's/"note":null,//' | diff - <(for _ in "${topics[@]}"; do cat testdata/value-[12].json; done)
}

CHRONIK_REGISTRY_BIND=${REGISTRY#http://} CHRONIK_BIND_METRICS=127.0.0.1:0 CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s \
  "$server" start --data-dir "$work/data" --bind "$BOOTSTRAP" >node.log 2>&1 &
node=$!
trap 'kill "$node"; wait "$node"' EXIT
until grep -qs 'chronik is ready' node.log; do
  kill -0 "$node" && [ "$SECONDS" -lt "$deadline" ] || { cat node.log; exit 1; }
  sleep 0.1
done

./franz compile || exit
for name in "${clients[@]}"; do topics+=("${formats[@]/#/$name.}"); done
chronik topic create "${topics[@]}" value.schema.validation=payload --partitions 1 >/dev/null || exit
for name in "${clients[@]}"; do
  check "$name writes two versions" writes "$name"
  for format in "${formats[@]}"; do
    expect "$name.$format refuses the incompatible version" "^$name.$format refused: .*quantity" cat "$name.log"
  done
done
if [ "$failed" -eq 0 ]; then # Otherwise each reader would wait for missing records until the deadline.
  for name in "${clients[@]}"; do check "$name reads the records of all clients" reads_all "$name"; done
fi

check ruff venv/bin/ruff check --line-length 120 client.py
check mypy venv/bin/mypy --strict --cache-dir venv/mypy-cache client.py
check eslint node_modules/.bin/eslint client.js
check tsc node_modules/.bin/tsc
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
