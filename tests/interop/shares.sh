#!/usr/bin/env bash
# The official tools for share groups, run by their main class.
#   shares.sh BOOTSTRAP CLASSPATH
set -u
bootstrap=$1 classpath=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
topic=interop-share-tools group=interop-share-tools
. "$(dirname "$0")/checks.sh"

groups() { tool consumer.group.ShareGroupCommand --bootstrap-server "$bootstrap" "$@"; }
take() { # take COUNT: as many records, accepted by the time it ends
  tool consumer.ConsoleShareConsumer --bootstrap-server "$bootstrap" --topic "$topic" --group "$group" \
    --max-messages "$1" --timeout-ms "${deadline}000" "${@:2}" 2>/dev/null
}

expect "create topic" 'Created topic' topics --create --topic "$topic" --partitions 1
expect "alter settings" 'Completed updating config' \
  configs --alter --entity-type groups --entity-name "$group" --add-config share.auto.offset.reset=earliest
seq 1 10 | tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic"
expect "describe settings" 'share.auto.offset.reset=earliest' configs --describe --entity-type groups --entity-name "$group"
take 3 >"$work/taken"
expect "console share consumer" '^1 2 3 $' tr '\n' ' ' <"$work/taken"
expect "list" "^$group" groups --list
expect "list with state" "^$group +Empty" groups --list --state
expect "describe offsets" "^$group +$topic +0 +3 +7" groups --describe --group "$group"
expect "describe state" "^$group .*Empty +0" groups --describe --group "$group" --state
take 2 --reject >/dev/null
expect "offsets after rejecting" "^$group +$topic +0 +5 +5" groups --describe --group "$group"
expect "plan a reset" "^$group +$topic +0 +0" groups --reset-offsets --group "$group" --topic "$topic" --to-earliest --dry-run
expect "reset" "^$group +$topic +0 +0" groups --reset-offsets --group "$group" --topic "$topic" --to-earliest --execute
expect "offsets after the reset" "^$group +$topic +0 +0 +10" groups --describe --group "$group"
expect "delete offsets" "$topic" groups --delete-offsets --group "$group" --topic "$topic"
expect "delete" "successful" groups --delete --group "$group"
expect "it is gone" '^gone$' eval '! groups --list | grep -q "^$group" && echo gone'
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
