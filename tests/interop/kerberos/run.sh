#!/usr/bin/env bash
# Installs a KDC and the clients, and logs in with Kerberos. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
root=$PWD here=$PWD/tests/interop data=$PWD/tests/interop/kerberos/testdata work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
. tests/goflags.sh
. "$here/install.sh"
PATH=$PATH:/usr/sbin

missing=()
command -v javac >/dev/null || missing+=(default-jdk-headless)
command -v mvn >/dev/null || missing+=(maven)
command -v kcat >/dev/null || missing+=(kcat)
command -v kadmin.local >/dev/null || missing+=(krb5-kdc krb5-admin-server krb5-user)
compgen -G '/usr/lib*/*/sasl2/libgssapiv2.so*' >/dev/null || missing+=(libsasl2-modules-gssapi-mit)
apt_install "${missing[@]}"

fill_client() {
  mvn -q -B -f "$data/pom.xml" -Dkafka.version="$(sed -n 's|.*<kafka.version>\(.*\)<.*|\1|p' "$here/java/pom.xml")" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$1" &&
    javac -Xlint:all,-path -Werror -cp "$1/*" -d "$1" "$data/Client.java"
}
link kerberos-java fill_client "$here/java/pom.xml" "$data"/{pom.xml,Client.java} <(java -version 2>&1)

CHRONIK_CLASSPATH="$work/kerberos-java:$work/kerberos-java/*" \
  go run ./tests/harness/runner test kerberos -timeout 30m "$@" -- ./tests/interop/kerberos
