#!/usr/bin/env bash
# The official tool for groups of Kafka Streams applications, run by its main class, on one that counts words.
#   streams.sh BOOTSTRAP CLASSPATH
set -u
bootstrap=$1 classpath=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
lines=interop-streams-lines totals=interop-streams-totals group=interop-streams-tools
. "$(dirname "$0")/checks.sh"

groups() { tool streams.StreamsGroupCommand --bootstrap-server "$bootstrap" "$@"; }
begin() { # the application, which ends when end closes its input
  exec {hold}> >(exec "${jvm[@]}" -Xmx256m -cp "$classpath" \
    interop.StreamsGroup "$bootstrap" "$group" "$work/state" "$lines" "$totals" >"$work/said" 2>&1)
  application=$!
}
end() {
  exec {hold}>&-
  wait "$application"
}
counted() { # counted COUNT: as many totals, which are committed with what led to them
  tool consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$totals" --from-beginning \
    --max-messages "$1" --timeout-ms "${deadline}000" --isolation-level read_committed 2>/dev/null | tr '\n' ','
}

expect "create the output topic" 'Created topic' topics --create --topic "$totals" --partitions 1
expect "create the input topic" 'Created topic' topics --create --topic "$lines" --partitions 1
expect "alter settings" 'Completed updating config' \
  configs --alter --entity-type groups --entity-name "$group" --add-config streams.initial.rebalance.delay.ms=0
printf '%s\n' 'to be' 'or not' 'to be' | tool ConsoleProducer --bootstrap-server "$bootstrap" --topic "$lines"
begin
expect "count words" '^to 1,be 1,or 1,not 1,to 2,be 2,$' counted 6
expect "list" "^$group\$" groups --list
expect "list with state" "^$group +Stable" groups --list --state
expect "describe offsets" "^$group +$lines +0 +3 +[0-9]+ +3 +0 *\$" groups --describe --group "$group" --offsets --verbose
expect "describe state" "^$group .* sticky +Stable +1\$" groups --describe --group "$group" --state
expect "describe members" "^$group .* streams .* ACTIVE: 0:\[0]; 1:\[0]; TARGET-ACTIVE: 0:\[0]; 1:\[0];" \
  groups --describe --group "$group" --members --verbose
expect "keep the offsets of members" "^$lines +0 .*GroupSubscribedToTopic" groups --delete-offsets --group "$group" --input-topic "$lines"
end
rm -rf "$work/state" # as people are told to do who reset an application
expect "plan a reset" "^$group +$lines +0 +0 *\$" groups --reset-offsets --group "$group" --all-input-topics --to-earliest --dry-run
expect "reset" "^$group +$lines +0 +2 *\$" groups --reset-offsets --group "$group" --input-topic "$lines" --to-offset 2 --execute \
  --delete-all-internal-topics
begin
expect "count anew from there" '^.*be 2,to 1,be 1,$' counted 8
end
expect "delete offsets" "^$lines +0 +Successful" groups --delete-offsets --group "$group" --input-topic "$lines"
expect "delete with internal topics" "associated internal topics .*'$group'.* was successful" \
  groups --delete --group "$group" --delete-all-internal-topics
expect "it is gone" "Group $group not found" groups --describe --group "$group"
expect "so are its topics" '^gone$' eval '! topics --list | grep -q "^$group-" && echo gone'
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
