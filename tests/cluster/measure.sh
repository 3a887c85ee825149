#!/usr/bin/env bash
# Measures everything that is promised of a cluster, in full length, prints it as a table, and fails when a figure misses
# its bound. It takes about an hour on two cores, which must be otherwise idle. With network faults it takes root.
#   measure.sh [PATTERN]      only the tests whose names match; LOG=FILE keeps what the tests say
#   measure.sh --quick        one failover and one idle cluster in half a minute, with no verdict on the figures
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. tests/goflags.sh
if [ "${1:-}" = --quick ]; then
  exec go test -vet=off -timeout 10m -run '^$' -bench 'Failover|IdleCluster' -benchtime 1x ./tests/process/cluster
fi
log=${LOG:-$(mktemp)}
status=0
CHRONIK_CLUSTER=full go test -count=1 -timeout 4h -v -run "${1:-.}" ./tests/process/cluster >"$log" 2>&1 || status=$?
grep -E '^\|' "$log" || true
grep -E '^ *--- (FAIL|SKIP)' "$log" || true
[ -n "${LOG:-}" ] || { [ "$status" -eq 0 ] && rm "$log"; } || echo "what the tests said: $log"
exit "$status"
