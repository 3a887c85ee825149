#!/usr/bin/env bash
# Checks salvage.pml with spin: the rules hold, and each wrong rule that the model offers is found.
set -euo pipefail
cd "$(dirname "$0")/../.."
. tests/install.sh
command -v spin >/dev/null && command -v gcc >/dev/null || apt_install spin gcc libc6-dev

model=$PWD/tests/model/salvage.pml
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# check RULES ERRORS searches all states with a definition, and expects so many violations.
check() {
  spin "-D$1" -a "$model" >/dev/null
  gcc -O1 -DSAFETY -DNOREDUCE -o pan pan.c
  ./pan -E -m100000 -w24 >result || true
  if ! grep -q "errors: $2\$" result || grep -q 'depth too small\|out of memory' result ||
    { [ "$2" = 1 ] && ! grep -q 'assertion violated' result; }; then
    cat result
    echo "$1: want $2 violations" >&2
    exit 1
  fi
  echo "$1: $2 violations in $(awk '/states, stored/ { print $1 }' result) states"
}

check PRESENT_RULES 0
for wrong in TRUSTS_MEMBERSHIP TRUSTS_WITNESS TRUSTS_FORGOTTEN TRUSTS_LEARNER FILLS_IN_PLACE; do
  check "$wrong" 1
done
