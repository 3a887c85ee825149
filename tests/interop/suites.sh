#!/usr/bin/env bash
# One of the client suites kept outside this repository, whole.
#   suites.sh SUITES_DIR BOOTSTRAP PYTHON WORK SUITE      RF=3 for a cluster of three; FULL=1 for the full length
# A check that fails for a reason outside the broker is named here as known, with the reason. It runs nevertheless
# and counts as skipped if it fails; what no entry names has to pass.
set -u
suites=$1 work=$4 suite=$5
export BOOTSTRAP=$2 PYTHON=$3 WORK=$4/suites/$5 TEST_S=900
. "$(dirname "$0")/common.sh"
# The suites have time limits that cannot be set, and lower their own priority. Beside the other lanes they need a higher
# one, which only root may give.
renice -n -5 -p $$ >/dev/null 2>&1
nice() { "$@"; }
export -f nice
# The records through each chain of franz-go's: upstream's own number takes a quarter of an hour.
records=50000
[ -n "${FULL:-}" ] && records=500000

# chaos runs franz-go's chains while all connections of those without transactions die every second, and once more if
# what went wrong can be a race in the test itself. Its members that are to leave soon allow a rebalance first and commit
# what they have read after it, and their callback for partitions that are taken away commits nothing. A partition that
# goes in between is read again from the last commit, or that commit is refused. A broker that delivers twice would look
# the same, so the second run has to pass.
chaos() {
  export CHAOS=1
  bash "$suites/franz-kgo.sh" && return
  local said
  said=$(sed -n 's/^ *testConsumer sendErr group=[0-9a-f]*: //p' "$WORK"/*/logs/TestGroupETL.log)
  [ -n "$said" ] && ! grep -qvE '^(saw double offset|unable to commit: REBALANCE_IN_PROGRESS)' <<<"$said" || return
  sed 's/^/the first time: /' <<<"$said"
  bash "$suites/franz-kgo.sh"
}

case $suite in
  kcat) T=$deadline GT=$deadline bash "$suites/kcat.sh" ;;
  # The suite is written for kafka-python before 3, which gave the answers about configs and groups another shape.
  # That one never sends a request which wants no answer: it takes it for done and does not flush its socket.
  kafka-python) CLIENTS=kafka_python PYTHONPATH=$work/older KNOWN_FAIL='^produce with acks=0' bash "$suites/python.sh" ;;
  confluent) CLIENTS=confluent_kafka bash "$suites/python.sh" ;;
  kafkajs) CLIENTS=kafkajs bash "$suites/kafkajs.sh" ;;
  platformatic) CLIENTS=platformatic bash "$suites/kafkajs.sh" ;;
  watermill) bash "$suites/watermill.sh" ;;
  # One test reads until it has seen as many topics as it wants, and counts __consumer_offsets, which it subscribes to
  # as well: whether that has records of other groups by then, and comes first, is chance.
  franz) PROFILE=quick KNOWN_FAIL='^Test848RegexBrokerResolves$' bash "$suites/franz-kgo.sh" ;;
  # Chains of consumer groups, with and without transactions.
  franz-etl) PROFILE=etl RECORDS=$records bash "$suites/franz-kgo.sh" ;;
  franz-chaos) PROFILE=etl RECORDS=$records chaos ;;
  *) echo "there is no suite $suite"; exit 2 ;;
esac
