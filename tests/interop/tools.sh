#!/usr/bin/env bash
# The official command-line tools, run by their main class.
#   tools.sh BOOTSTRAP CLASSPATH [SERVER [HTTP]]
# SERVER is the program, which writes segments for the dump tool; HTTP is where the node's metrics are.
set -u
bootstrap=$1 classpath=$2 server=${3:-} http=${4:-}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
topic=interop-tools
. "$(dirname "$0")/checks.sh"

same() { # same NAME FILE COMMAND...: the output is the file
  local name=$1 want=$2
  shift 2
  "$@" >"$work/out" 2>"$work/err"
  if cmp -s "$want" "$work/out"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    printf 'FAIL tools: %s: %s lines, want %s\n' "$name" "$(wc -l <"$work/out")" "$(wc -l <"$want")"
    head -5 "$work/err"
  fi
}

produce() {
  tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic" --compression-codec zstd \
    --reader-property parse.key=true --reader-property key.separator=: <"$work/lines"
}
consume() {
  tool consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic" --partition 0 --offset "$1" \
    --max-messages "$2" --timeout-ms "${deadline}000" --formatter-property print.key=true --formatter-property key.separator=:
}
dump() { # Only a stopped node can be sorted, so this check has a node of its own.
  local bootstrap='' data=$work/data end=$((SECONDS + deadline)) node
  CHRONIK_BIND_METRICS=127.0.0.1:0 "$server" start --data-dir "$data" --bind 127.0.0.1:0 >"$work/node.log" 2>&1 &
  node=$!
  while [ -z "$bootstrap" ] && [ "$SECONDS" -lt "$end" ]; do
    sleep 0.1
    bootstrap=$(sed -nE '/chronik is ready/s/.*"kafka":"([^"]+)".*/\1/p' "$work/node.log")
  done
  { topics --create --topic "$topic" --partitions 1 && produce; } >&2
  kill "$node"
  wait "$node" && "$server" storage sort --data-dir "$data" >&2 || return
  tool DumpLogSegments --deep-iteration --print-data-log --files "$data/topics/$topic-0/00000000000000000000.log" >"$work/dump" 2>&1
  sed -nE 's/.* key: (.*) payload: (.*)$/\1:\2/p' "$work/dump"
}
seq 1 20000 | sed 's/.*/key-&:the value of line & is &&&/' >"$work/lines"

# This tool gives a request five seconds, and does not repeat it.
printf '%s\n' {request.timeout,socket.connection.setup.timeout{,.max}}".ms=${deadline}000" >"$work/timeouts"
expect "api versions" 'Produce\(0\): 0 to 1[0-9]' tool BrokerApiVersionsCommand --bootstrap-server "$bootstrap" \
  --command-config "$work/timeouts"
expect "cluster id" 'Cluster ID: .{22}' tool ClusterTool cluster-id --bootstrap-server "$bootstrap"
expect "create topic" "Created topic $topic" topics --create --topic "$topic" --partitions 1 --config retention.ms=123456789
expect "create it again" "already exists" topics --create --topic "$topic" --partitions 1
expect "describe topic" "Topic: $topic.*PartitionCount: 1.*ReplicationFactor: 1.*retention.ms=123456789" topics --describe --topic "$topic"
expect "list topics" "^$topic\$" topics --list
expect "console producer" '^produced$' eval 'produce && echo produced'
same "console consumer" "$work/lines" consume earliest 20000
tail -n 100 "$work/lines" >"$work/last"
same "console consumer from an offset" "$work/last" consume 19900 100
expect "get offsets" "^$topic:0:20000\$" tool GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic"
expect "get earliest offsets" "^$topic:0:0\$" tool GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" --time earliest
expect "alter config" 'Completed updating config' configs --alter --entity-type topics --entity-name "$topic" --add-config segment.bytes=1048576
expect "describe config" 'segment.bytes=1048576' configs --describe --entity-type topics --entity-name "$topic"
expect "describe broker config" 'num.partitions=' configs --describe --entity-type brokers --entity-name "$(topics --describe --topic "$topic" | sed -nE 's/.*Leader: ([0-9]+).*/\1/p')" --all
expect "more partitions" 'PartitionCount: 3' eval 'topics --alter --topic "$topic" --partitions 3 && topics --describe --topic "$topic"'
expect "log directories" "\"partition\":\"$topic-0\"" tool LogDirsCommand --bootstrap-server "$bootstrap" --describe --topic-list "$topic"
printf '{"partitions":[{"topic":"%s","partition":0,"offset":15000}],"version":1}' "$topic" >"$work/delete.json"
if [ -n "$server" ]; then
  same "dump of the segment" "$work/lines" dump
  expect "dump of the batches" 'isvalid: true' cat "$work/dump"
fi
expect "delete records" 'low_watermark: 15000' tool DeleteRecordsCommand --bootstrap-server "$bootstrap" --offset-json-file "$work/delete.json"
expect "earliest offset afterwards" "^$topic:0:15000\$" tool GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" --time earliest
expect "producer performance" '5000 records sent' tool ProducerPerformance --topic "$topic" --num-records 5000 --record-size 100 --throughput -1 --bootstrap-server "$bootstrap"
metrics() { tool ClientMetricsCommand --bootstrap-server "$bootstrap" "$@"; }
reported() { # what a producer in Java, which writes for some seconds, has told the node of itself
  local end=$((SECONDS + deadline))
  while [ "$SECONDS" -lt "$end" ]; do # The producer may end before its first report.
    tool ProducerPerformance --topic "$topic" --num-records 4000 --record-size 100 --throughput 1000 --bootstrap-server "$bootstrap"
    exec 3<>"/dev/tcp/${http%:*}/${http##*:}"
    printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3
    grep '^chronik_client_counters_total.*producer.*java.*} [1-9]' <&3 && return
  done
}
expect "ask clients for metrics" 'Altered client metrics config for interop' metrics --alter --name interop --interval 500 \
  --metrics org.apache.kafka.producer. --match 'client_software_name=apache-kafka-java,client_id=perf-.*'
expect "list client metrics" '^interop$' metrics --list
expect "describe client metrics" 'interval.ms=500' metrics --describe --name interop
if [ -n "$http" ]; then
  expect "a producer reports" '^chronik_client_counters_total\{metric="org.apache.kafka.producer.*java",version="4.*\} [1-9]' reported
fi
expect "ask them no more" '^gone$' eval 'metrics --delete --name interop && ! metrics --list | grep -q interop && echo gone'
stamped() {
  topics --create --topic "$topic-stamped" --config message.timestamp.type=LogAppendTime &&
    echo hello | tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic-stamped" &&
    tool consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic-stamped" --partition 0 --offset earliest \
      --max-messages 1 --timeout-ms "${deadline}000" --formatter-property print.timestamp=true
}
acls() { tool AclCommand --bootstrap-server "$bootstrap" "$@" --operation Write --topic "$topic-guarded"; }
write_guarded() { echo hello | tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic-guarded"; }
if [ -n "$server" ]; then # a node that was started by others may go by no ACLs
  expect "create the guarded topic" 'Created topic' topics --create --topic "$topic-guarded"
  expect "deny writing" 'User:ANONYMOUS, host=\*, operation=WRITE, permissionType=DENY' acls --add --deny-principal User:ANONYMOUS
  write_guarded >/dev/null 2>&1
  expect "allow writing" '^removed$' eval 'acls --remove --force --deny-principal User:ANONYMOUS && echo removed'
  write_guarded >/dev/null
  expect "one of two writes was denied" ':0:1$' tool GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic-guarded"
fi
expect "log append time" '^LogAppendTime:[0-9]{13}.*hello' stamped
expect "delete topic" '^gone$' eval 'topics --delete --topic "$topic" && ! topics --list | grep -q "^$topic\$" && echo gone'
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
