#!/usr/bin/env bash
# Runs every suite with all seeds and planted bugs, for `make verify`. It needs the whole git history, and root.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. tests/stages.sh

make -k plain vet || status=1
# Tests that mostly wait run beside tests that only compute, which keeps two cores busy.
side_by_side "make -k processes console" "make -k race packages imports avro"
# Real clients have session timeouts of their own, so the tests in virtual time get only the CPU time that is left.
side_by_side "make -k interop manual mirrors" "nice -n 10 make -k seeds mirror-seeds mistakes lint lint-modules"
make -k measure || status=1
make report REPORT=-skips || status=1
exit "$status"
