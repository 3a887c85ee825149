#!/usr/bin/env bash
# A Kafka Streams application with a state store goes on from a backup, after its cluster and its disk are lost.
#   restore.sh SERVER CLASSPATH KAFKA_PORT HTTP_PORT
set -u
server=$1 classpath=$2 bootstrap=127.0.0.1:$3 http=127.0.0.1:$4
work=$(mktemp -d) node='' application=''
trap 'destroy; rm -rf "$work"' EXIT
. "$(dirname "$0")/checks.sh"

mkdir "$work/bucket"
cat >"$work/chronik.toml" <<EOF
data_dir = "$work/data"
[bind]
kafka = "$bootstrap"
metrics = "$http"
[groups]
initial_rebalance_delay = "0s"
min_session_time = "1s"
[remote]
url = "$work/bucket"
backup_interval = "unlimited"
EOF

chronik() { timeout "$deadline" "$server" "$@" -c "$work/chronik.toml"; }
succeeds() { "$@" && echo succeeded; }
start_node() { # start_node [VARIABLE=VALUE...]
  local end=$((SECONDS + deadline))
  : >"$work/node.log"
  env "$@" "$server" start -c "$work/chronik.toml" >>"$work/node.log" 2>&1 &
  node=$!
  until grep -q 'chronik is ready' "$work/node.log"; do
    kill -0 "$node" && [ "$SECONDS" -lt "$end" ] || { cat "$work/node.log"; exit 1; }
    sleep 0.1
  done
}
start_application() { # The application runs while its standard input is open.
  exec {hold}> >(exec "${jvm[@]}" -Xmx256m -Djava.io.tmpdir="$work" -cp "$classpath" \
    interop.WordCount "$bootstrap" counter "$work/state" lines totals >"$work/said" 2>&1)
  application=$!
}
destroy() { # Only the bucket is left.
  { kill -KILL $node $application; wait $node $application; } 2>/dev/null
  node='' application=''
  rm -rf "$work/data" "$work/state"
}
write() { printf '%s\n' "$@" | chronik write lines >/dev/null; }
totals() { chronik read totals --follow --count "$1" | tr '\n' ','; } # totals COUNT waits for so many committed totals

start_node CHRONIK_REMOTE_BACKUP_TOPICS=compacted
chronik topic create lines --partitions 1 >/dev/null
chronik topic create totals --partitions 1 >/dev/null
write 'to be' 'or not' 'to be'
start_application
expect "count words" '^to 1,be 1,or 1,not 1,to 2,be 2,$' totals 6
expect "the changelog is committed" '^succeeded$' succeeds \
  eval 'chronik read counter-counts-changelog --follow --count 6 >/dev/null'
expect "back up the compacted topics" '^succeeded$' succeeds chronik backup
write 'to be'
expect "count words that no backup has" 'to 3,be 3,$' totals 8
destroy

# Only the changelog comes back with its records, so the counts can come from nowhere else.
start_node
expect "restore the compacted topics" '^succeeded$' succeeds chronik restore --from "$work/bucket" --yes
write 'not to be' 'again'
start_application
expect "the counts go on from the backup" '^not 2,to 3,be 3,again 1,$' totals 4
exec {hold}>&-
wait "$application"
application=''
write 'or be'
expect "back up all topics" '^succeeded$' succeeds chronik backup
destroy

# With all topics in the backup, the line that was waiting is counted, and no line is counted twice.
start_node
expect "restore all topics" '^succeeded$' succeeds chronik restore --from "$work/bucket" --yes
write 'again'
start_application
expect "the input goes on from the backup" '^not 2,to 3,be 3,again 1,or 2,be 4,again 2,$' totals 7
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
