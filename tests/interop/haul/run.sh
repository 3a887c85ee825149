#!/usr/bin/env bash
# Installs the clients, and runs them against a cluster that has all features on. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
root=$PWD here=$PWD/tests/interop data=$PWD/tests/interop/haul/testdata work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
. tests/goflags.sh
. "$here/install.sh"

missing=()
command -v javac >/dev/null || missing+=(default-jdk-headless)
command -v mvn >/dev/null || missing+=(maven)
python3 -c 'import ensurepip, venv' || missing+=(python3 python3-venv)
apt_install "${missing[@]}"
install_python
install_java
install_linters

lint_python "$data/workers.py"
classpath=$(tr : '\n' <"$work/java/classpath" | grep -E '/(kafka-clients|kafka-streams|jackson|rocksdbjni|slf4j|snappy|lz4|zstd)-' | paste -sd:)
javac -Xlint:all,-path -proc:none -Werror -cp "$classpath" -d "$work/classes" "$data/Workers.java"

# Every wait of the test has a deadline of its own.
CHRONIK_PYTHON=$work/venv/bin/python CHRONIK_CLASSPATH=$work/classes:$classpath \
  go run ./tests/harness/runner test haul-tests -v -timeout 0 "$@" -- ./tests/interop/haul
