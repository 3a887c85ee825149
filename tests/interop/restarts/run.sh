#!/usr/bin/env bash
# Installs the clients, and restarts the nodes of a cluster under them. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
root=$PWD here=$PWD/tests/interop data=$PWD/tests/interop/restarts/testdata work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
. tests/goflags.sh
. "$here/install.sh"

missing=()
command -v javac >/dev/null || missing+=(default-jdk-headless)
command -v mvn >/dev/null || missing+=(maven)
python3 -c 'import ensurepip, venv' || missing+=(python3 python3-venv)
apt_install "${missing[@]}"
install_python

fill_java_host() {
  mvn -q -B -f "$data/pom.xml" -Dkafka.version="$(sed -n 's|.*<kafka.version>\(.*\)<.*|\1|p' "$here/java/pom.xml")" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$1" &&
    javac -cp "$1/*" -d "$1" "$data"/{Host,Worker}.java
}
link restarts-java fill_java_host "$here/java/pom.xml" "$data"/{pom.xml,Host.java,Worker.java} \
  <(java -version 2>&1)

install_linters
lint_python "$data"/{host,worker}.py

CHRONIK_PYTHON=$work/venv/bin/python CHRONIK_CLASSPATH="$work/restarts-java:$work/restarts-java/*" \
  go run ./tests/harness/runner test restarts -timeout 1h "$@" -- ./tests/interop/restarts
