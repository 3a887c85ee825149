#!/usr/bin/env bash
# The official tools see a topic whose old records are in a bucket, here a folder, as one log.
#   tiered.sh BOOTSTRAP CLASSPATH DATA_DIR
set -u
bootstrap=$1 classpath=$2 data=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
topic=interop-tiered records=5000
. "$(dirname "$0")/checks.sh"

offset() { tool GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" --time "$1" | sed -n "s/^$topic:0://p"; }
consume() { # consume FROM COUNT: says whether these are the lines that were written
  tool consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic" --partition 0 --offset "$1" \
    --max-messages "$2" --timeout-ms "${deadline}000" 2>"$work/err" >"$work/read"
  tail -n "+$((${1/earliest/0} + 1))" "$work/lines" | head -n "$2" | cmp - "$work/read" && echo equal || cat "$work/err"
}
holds() { [ "$@" ] && echo yes || echo "not so: $*"; }
alter() { configs --alter --entity-type topics --entity-name "$topic" --add-config "$1"; }
seq -f '%01000.0f' "$records" >"$work/lines"

expect "create" "Created topic" topics --create --topic "$topic" --partitions 1 --config remote.storage.enable=true \
  --config segment.bytes=1048576
tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic" <"$work/lines"
expect "all is local at first" '^0$' offset earliest-local
expect "alter config" 'Completed updating config' alter local.retention.bytes=1
expect "describe config" 'local.retention.bytes=1 ' configs --describe --entity-type topics --entity-name "$topic"
expect "describe topic" 'remote.storage.enable=true' topics --describe --topic "$topic"
expect "more local than in all is refused" 'InvalidConfigurationException' alter retention.ms=1000,local.retention.ms=2000
end=$((SECONDS + deadline))
while [ "$SECONDS" -lt "$end" ]; do
  local=$(offset earliest-local)
  [ "${local:-0}" -gt 4000 ] && break
done
expect "earliest local offset" '^yes$' holds "${local:-0}" -gt 4000
expect "latest tiered offset" "^$((local - 1))\$" offset latest-tiered
expect "earliest offset" '^0$' offset earliest
expect "latest offset" "^$records\$" offset latest
expect "offset of a time" '^0$' offset 1
expect "console consumer" '^equal$' consume earliest "$records"
expect "its old records came from the bucket" '^part-' ls "$data/remote-cache"
expect "console consumer from the bucket into the local log" '^equal$' consume $((local - 100)) 200
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
