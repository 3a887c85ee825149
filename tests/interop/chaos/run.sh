#!/usr/bin/env bash
# Installs the clients, and runs programs with them under the command chaos. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
root=$PWD here=$PWD/tests/interop work=$(mktemp -d)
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

# CI does not run the haul, so its programs are linted here too.
lint_python examples/chaos/*.py "$here/chaos/testdata/invoices.py" "$here/haul/testdata/workers.py"
classpath=$(tr : '\n' <"$work/java/classpath" | grep -E '/(kafka-clients|slf4j)-' | paste -sd:)
javac -Xlint:all,-path -proc:none -Werror -cp "$(<"$work/java/classpath")" -d "$work/haul" "$here/haul/testdata/Workers.java"
javac -Xlint:all,-path -proc:none -Werror -cp "$classpath" -d "$work/classes" "$here/chaos/testdata/Programs.java"
go vet -C "$here/go" ./chaos
go build -C "$here/go" -o "$work/programs" ./chaos

CHRONIK_PYTHON=$work/venv/bin/python CHRONIK_CLASSPATH=$work/classes:$classpath CHRONIK_GO_PROGRAMS=$work/programs \
  go run ./tests/harness/runner test chaos-programs -timeout 2h -parallel 4 "$@" -- ./tests/interop/chaos
