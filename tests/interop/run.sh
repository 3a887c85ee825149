#!/usr/bin/env bash
# Real clients against a real node: see README.md beside this file.
#   ONLY=franz,java   run these clients only        RECORDS=10000    records per client (100000)
#   BOOTSTRAP=h:p     take a node that runs         KEEP=1           leave nodes, data and logs
#   NODES=3           a cluster of three, for the groups and the suites; FULL=1 runs the suites at full length
#   SUITES=DIR        further client suites; by default those beside the repository, if there are any
set -u
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/chronik-interop.XXXXXX")
records=${RECORDS:-100000}
suites=${SUITES:-$root/../shared/suites}
nodes=${NODES:-1}
[ "$nodes" -gt 1 ] && ONLY=${ONLY:-groups,suites}
clients=${ONLY:-kcat,franz,sarama,kafkago,confluent,kafkapython,java,tools,kafkajs,logins,transactions,dataset,dump,shares,streams,restore,tiered,schemas,suites,groups,exactly-once}
. "$root/tests/goflags.sh"
export PYTHONDONTWRITEBYTECODE=1 KAFKAJS_NO_PARTITIONER_WARNING=1 NODE_NO_WARNINGS=1
brokers=() lanes=() beside=() bootstrap='' session=''
mkdir -p "$work/logs" "$work/results" "$work/lags" "$work/installed"

stop() {
  [ ${#brokers[@]} -gt 0 ] && kill "${brokers[@]}" 2>/dev/null && wait "${brokers[@]}" 2>/dev/null
  brokers=()
}
cleanup() {
  for lane in "${lanes[@]}" "${beside[@]}"; do kill "$lane" 2>/dev/null; done
  if [ -n "${KEEP:-}" ]; then
    echo "kept: $work, node ${bootstrap:-none}"
  else
    stop
    rm -rf "$work"
  fi
}
trap cleanup EXIT
trap 'exit 130' INT TERM

wanted() { [[ ",$clients," == *",$1,"* ]]; }
any_of() { for one in "$@"; do wanted "$one" && return 0; done; return 1; }

. "$here/common.sh"
. "$here/install.sh"

# --- the nodes ------------------------------------------------------------------------------------------------

# launch N ARGUMENTS... starts one in the background. Every new group waits for more members, and the clients make
# a hundred of them. In the newer protocol the broker says how often members send heartbeats, and how long it
# bears their silence. ACLs are enforced, and everything that none is about is open.
launch() {
  local n=$1
  shift
  mkdir -p "$work/bucket-$session"
  # Some checks write records that are years old and read them back: retention would take one now and then.
  env CHRONIK_LOG_RETENTION_CHECK_INTERVAL=1h \
    CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=500ms CHRONIK_GROUPS_CONSUMER_HEARTBEAT_INTERVAL=500ms \
    CHRONIK_ACCESS_ACLS=true CHRONIK_ACCESS_OPEN_UNRULED=true CHRONIK_REMOTE_URL="$work/bucket-$session" \
    CHRONIK_GROUPS_CONSUMER_SESSION_TIME="$session" CHRONIK_BIND_METRICS=127.0.0.1:0 CHRONIK_ADMIN_PUBLIC_METRICS=true \
    ${peers:+CHRONIK_CLUSTER_PEERS="$peers"} \
    "$work/chronik-server" start --data-dir "$work/data$n-$session" "$@" >"$work/logs/node$n-$session.log" 2>&1 &
  brokers+=($!)
}

# ready N waits until that node serves and adds its address to those of the others.
ready() {
  local address end=$((SECONDS + deadline))
  while [ "$SECONDS" -lt "$end" ]; do
    address=$(sed -nE '/chronik is ready/s/.*"kafka":"([^"]+)".*/\1/p' "$work/logs/node$1-$session.log")
    [ -n "$address" ] && { bootstrap=${bootstrap:+$bootstrap,}$address; return; }
    kill -0 "${brokers[-nodes + $1 - 1]}" 2>/dev/null || break
    sleep 0.1
  done
  echo "node $1 did not start:"
  cat "$work/logs/node$1-$session.log"
  echo "0 passed, 1 failed"
  exit 1
}

# http_of N prints the address of that node's metrics, nothing for one that others have started.
http_of() {
  [ -n "$data" ] && sed -nE '/chronik is ready/s/.*"http":"([^"]+)".*/\1/p' "$work/logs/node$1-$session.log"
}

# start_nodes SESSION starts the nodes that bear the silence of members so long. What is started in the background
# from now on uses them.
start_nodes() {
  local n ports peers=''
  bootstrap=${BOOTSTRAP:-} data='' session=$1
  [ -n "$bootstrap" ] && return
  if [ "$nodes" -eq 1 ]; then
    data=$work/data1-$session
    launch 1 --bind 127.0.0.1:0
  else
    mapfile -t ports < <("$work/interop" ports $((3 * nodes)))
    for n in $(seq 0 $((nodes - 1))); do
      peers+=,127.0.0.1:${ports[3 * n]}:${ports[3 * n + 1]}:${ports[3 * n + 2]}
    done
    peers=${peers#,}
    for n in $(seq "$nodes"); do launch "$n" --node-id "$n" --bind 127.0.0.1; done
  fi
  for n in $(seq "$nodes"); do ready "$n"; done
  echo "nodes: $bootstrap, session time $session"
}

# --- the runs -------------------------------------------------------------------------------------------------

java_path() { cat "$work/java/classpath"; }
java_main() { "${jvm[@]}" -cp "$(java_path)" interop.Main "$@"; }

own() { # own CLIENT
  case $1 in
    franz | sarama | kafkago) "$work/interop" own -client "$1" -bootstrap "$bootstrap" -records "$records" -digests "$here/digests.txt" ;;
    confluent | kafkapython) "$work/venv/bin/python" "$here/python/$1.py" own "$bootstrap" "$records" ;;
    java) java_main own "$bootstrap" "$records" "$here/digests.txt" ;;
    kafkajs) node "$work/kafkajs/kafkajs.mjs" own "$bootstrap" "$records" "$here/digests.txt" ;;
    kcat) bash "$here/kcat.sh" own "$bootstrap" "$records" "$work/interop" ;;
    tools) bash "$here/tools.sh" "$bootstrap" "$(java_path)" "${data:+$work/chronik-server}" "$(http_of 1)" ;;
    transactions-franz) "$work/interop" transactions -client franz -bootstrap "$bootstrap" ;;
    transactions-confluent) "$work/venv/bin/python" "$here/python/transactions.py" "$bootstrap" ;;
    transactions-java) java_main transactions "$bootstrap" ;;
    shares-java) java_main shares "$bootstrap" ;;
    shares-confluent) "$work/venv/bin/python" "$here/python/shares.py" "$bootstrap" ;;
    shares-tools) bash "$here/shares.sh" "$bootstrap" "$(java_path)" ;;
    streams-tools) bash "$here/streams.sh" "$bootstrap" "$(java_path)" ;;
    restore-java) bash "$here/restore.sh" "$work/chronik-server" "$(java_path)" $("$work/interop" ports 2) ;;
    tiered-tools) bash "$here/tiered.sh" "$bootstrap" "$(java_path)" "$data" ;;
    schemas) bash "$here/schemas.sh" "$work/chronik-server" "$work/schemas" $("$work/interop" ports 2) ;;
    dump-tools) go_test kafka-dump ./storage/partitionlog KafkasOwnTool ;;
    dataset) "$work/interop" dataset -bootstrap "$bootstrap" ;;
  esac
}

# group CLIENT PROTOCOL: members in all languages, the order of events and the checks in one.
group() {
  local host=()
  case $1 in
    java) host=("${jvm[@]}" -Xmx256m -cp "$(java_path)" interop.Host) ;;
    confluent) host=("$work/venv/bin/python" "$here/python/confluent_member.py" host) ;;
    kafkapython) host=(env PYTHONPATH="$work/older" "$work/venv/bin/python" "$here/python/kafkapython_member.py" host) ;;
    kafkajs) host=(node "$work/kafkajs/host.mjs") ;;
  esac
  "$work/interop" groups -client "$1" -protocol "$2" -bootstrap "$bootstrap" -replicas "$nodes" \
    -lags "$work/lags/$1-$2" "${host[@]}"
}

group_lane() { # group_lane CLIENT:PROTOCOL...: one after the other
  local run
  for run in "$@"; do
    record "groups-${run/:/-}" group "${run%:*}" "${run#*:}"
  done
}

# go_test NAME PACKAGE PATTERN runs the Go tests that need a program which is installed here. A skip is a failure.
go_test() {
  local output status
  output=$(cd "$root" && CHRONIK_TXN_PROGRAMS=$work/programs CHRONIK_KAFKA_CLASSPATH=$(java_path) \
    go run ./tests/harness/runner test "$1" -timeout 0 -parallel 2 -run "$3" -- "$2" 2>&1)
  status=$?
  sed -E "s/^$1: ([0-9]+ passed)/\1/" <<<"$output"
  if [ "$status" -ne 0 ] || ! grep -q ' 0 failed, 0 skipped$' <<<"$output"; then
    tail -n 60 <<<"$output" | sed 's/^/FAIL /'
    echo "0 passed, 1 failed"
  fi
}

groups() {
  installed java python older kafkajs
  group_lane java:classic franz:classic kafkajs:classic confluent:consumer sarama:classic confluent:classic \
    kafkapython:classic franz:consumer java:consumer
  record lag lag
}

lag() { # what the tools say that the groups have left
  "$work/interop" lag -bootstrap "$bootstrap" -kafkatop "$work/venv/bin/kafkatop" -lags "$(printf '%s,' "$work"/lags/* | sed 's/,$//')" \
    "${jvm[@]}" -cp "$(java_path)"
}

# suite_lane SUITE...: one after the other. At full length no suite runs beside another: members of watermill's many
# tests share one group and wait for 15 s, which is too little then, with Apache Kafka too.
suite_lane() {
  local suite bootstrap=$patient
  installed python older kafkajs
  for suite in "$@"; do
    record "suite-$suite" ${FULL:+flock "$work/turn"} env -u ONLY RF="$nodes" bash "$here/suites.sh" "$suites" "$bootstrap" "$work/venv/bin/python" "$work" "$suite"
  done
}

cross() { # cross CLIENT TOPICS...: read what others wrote
  local client=$1
  shift
  case $client in
    franz | sarama | kafkago) "$work/interop" cross -client "$client" -bootstrap "$bootstrap" "$@" ;;
    confluent | kafkapython) "$work/venv/bin/python" "$here/python/$client.py" cross "$bootstrap" "$@" ;;
    java) java_main cross "$bootstrap" "$@" ;;
    kafkajs) node "$work/kafkajs/kafkajs.mjs" cross "$bootstrap" "$@" ;;
    kcat) bash "$here/kcat.sh" cross "$bootstrap" "$work/interop" "$@" ;;
    folded) "$work/interop" cross -fold -bootstrap "$bootstrap" "$@" ;;
  esac
}

record() { # record NAME COMMAND...: keeps the log and the closing line, prints what failed
  local name=$1 log=$work/logs/$1.log TIMEFORMAT='%0R s, CPU %0U + %0S s' line took
  shift
  took=$({ time "$@" >"$log" 2>&1; } 2>&1)
  line=$(grep -E '^[0-9]+ passed, [0-9]+ failed' "$log" | tail -1)
  if [ -z "$line" ]; then
    line='0 passed, 1 failed'
    tail -5 "$log"
  fi
  grep '^dataset' "$log"
  grep -A5 '^FAIL' "$log"
  sed -nE 's/^FAIL .*\(.*see ([^)]*)\)$/\1/p' "$log" | xargs -r tail -n 15 # which is gone with the run
  echo "$line" >"$work/results/$name"
  printf '%-22s %s (%s)\n' "$name" "$line" "$took"
}

# needs CLIENT names what has to be installed for it.
needs() {
  case $1 in
    java | tools | *-java | *-tools) echo java ;;
    confluent | kafkapython | *-confluent) echo python ;;
    kafkajs | schemas) echo "$1" ;;
  esac
}

lane() { # lane CLIENT...: one after the other
  for client in "$@"; do
    wanted "${client%%-*}" || continue
    installed $(needs "$client")
    record "$client" own "$client"
  done
}

# login_lane has each client come in over TLS, by all means that it has, to a node of their own.
login_lane() {
  local node hold
  login() { record "$1-logins" bash "$here/logins.sh" "$1" "$work" "${@:2}"; }
  exec {hold}> >(exec bash "$here/logins.sh" start "$work") # which ends when this is closed
  node=$!
  login franz
  login sarama
  login kafkago
  login kcat
  installed python
  login confluent "$work/venv/bin/python" "$here/python/logins.py" confluent
  login kafkapython "$work/venv/bin/python" "$here/python/logins.py" kafkapython
  installed kafkajs
  login kafkajs node "$work/kafkajs/logins.mjs"
  installed java
  login java "${jvm[@]}" -cp "$(java_path)" interop.Logins
  login tools "$(java_path)"
  exec {hold}>&-
  wait "$node"
}

exactly_once() { # Each test kills the nodes of a cluster of its own.
  installed programs
  record exactly-once go_test exactly-once ./tests/process/txn 'OtherClients|EveryWord|StreamsGroup'
}

# others CLIENT N SKIP: N topics that others wrote, spread from the SKIPth on, of codecs that the client can read.
others() {
  local pattern='.'
  [ "$1" = kafkajs ] && pattern='-(none|gzip|snappy),'
  cat "$work"/logs/*.log | sed -nE 's/^topic //p' | sort -u | grep -v "^interop-$1-" | grep -E -- "$pattern" |
    awk -v skip="$3" -v want="$2" '{ line[NR] = $0 } END { for (i = 0; i < want && i < NR; i++) print line[(skip + i * 7) % NR + 1] }'
}

cross_lane() { # cross_lane OFFSET CLIENT...
  local offset=$1 topics
  shift
  for client in "$@"; do
    wanted "$client" || continue
    mapfile -t topics < <(others "$client" 3 "$offset")
    offset=$((offset + 3))
    [ ${#topics[@]} -gt 0 ] && record "$client-reads-others" cross "$client" "${topics[@]}"
  done
}

folded_topics() { cat "$work"/logs/*.log | sed -nE 's/^folded //p' | sort -u; }

summary() {
  local passed failed broker
  read -r passed failed < <(cat "$work"/results/* | awk '{ p += $1; f += $3 } END { print p + 0, f + 0 }')
  for broker in "${brokers[@]}"; do # the nodes must have lived through it, and stop in order
    kill -0 "$broker" 2>/dev/null && passed=$((passed + 1)) || failed=$((failed + 1))
    [ -n "${KEEP:-}" ] || stop_in_order "$broker" || failed=$((failed + 1))
  done
  cat "$work"/logs/node[0-9]*.log 2>/dev/null | grep -E '"level":"(error|fatal|panic)"' | cut -c1-400
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}

stop_in_order() {
  kill -TERM "$1" && wait "$1" && return 0
  echo "FAIL a node did not stop in order:"
  tail -qn 3 "$work"/logs/node[0-9]*.log
  return 1
}

# Most of what is done here is waiting: for members that are gone, for programs to start, for kills. So seven lanes
# go side by side: two with the clients, one each with logins, the groups, those of newer types, the kills, and the
# suites. The suites have nodes of their own: they have clients that stall, and the groups have members that crash.
install_all
echo "$records records per client"
patient=''
longer=() # what the chains do while connections die says nearly as much as what they do in peace
[ "$nodes" -eq 1 ] && [ -z "${FULL:-}" ] || longer=(franz-etl)
if wanted suites && [ -d "$suites" ]; then
  start_nodes 60s
  patient=$bootstrap
  suite_lane kafkajs platformatic &
  beside+=($!)
elif wanted suites; then
  echo "skipped: no client suites at $suites"
fi
(wanted exactly-once && exactly_once
 [ -n "$patient" ] && suite_lane franz) &
beside+=($!)
if wanted logins && [ -z "${BOOTSTRAP:-}" ]; then
  login_lane &
  beside+=($!)
fi
any_of kcat franz sarama kafkago confluent kafkapython java tools kafkajs transactions dataset shares streams tiered groups && start_nodes 10s
(wanted groups && groups
 [ -n "$patient" ] && suite_lane franz-chaos "${longer[@]}") &
beside+=($!)
lane transactions-franz franz kcat dataset transactions-java java tools &
lanes+=($!)
lane sarama kafkago transactions-confluent kafkapython confluent kafkajs $([ -n "${BOOTSTRAP:-}" ] || echo schemas) &
lanes+=($!)
# This lane mostly waits, for locks to end and for members. A node that others have started may have no bucket.
lane shares-java shares-confluent shares-tools streams-tools dump-tools ${data:+tiered-tools} \
  $([ -n "${BOOTSTRAP:-}" ] || echo restore-java) &
lanes+=($!)
wait "${lanes[@]}"
(cross_lane 0 franz java kcat confluent
 mapfile -t folded < <(folded_topics)
 [ ${#folded[@]} -gt 0 ] && record folded cross folded "${folded[@]}"
 [ -n "$patient" ] && suite_lane kafka-python kcat) &
lanes=($!)
(cross_lane 12 kafkapython kafkajs sarama kafkago
 [ -n "$patient" ] && suite_lane confluent watermill) &
lanes+=($!)
wait "${lanes[@]}" "${beside[@]}"
lanes=() beside=()
summary
