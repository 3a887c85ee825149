#!/usr/bin/env bash
# Installs the clients, and runs the tests of a mirror of Apache Kafka. The arguments are flags of go test.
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

CHRONIK_PYTHON=$work/venv/bin/python go run ./tests/harness/runner test mirrors -timeout 30m "$@" -- ./tests/interop/mirrors
