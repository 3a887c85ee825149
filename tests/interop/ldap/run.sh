#!/usr/bin/env bash
# Installs OpenLDAP and the clients, and runs the tests of logins through LDAP. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
. tests/goflags.sh
. tests/install.sh
PATH=$PATH:/usr/sbin

missing=()
if ! command -v slapd >/dev/null; then
  # Without a configuration, the package starts no system service. The tests run servers of their own.
  sudo=()
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  echo 'slapd slapd/no_configuration boolean true' | "${sudo[@]}" debconf-set-selections
  missing+=(slapd)
fi
command -v ldapmodify >/dev/null || missing+=(ldap-utils)
command -v kcat >/dev/null || missing+=(kcat)
command -v java >/dev/null || missing+=(default-jdk-headless)
command -v mvn >/dev/null || missing+=(maven)
apt_install "${missing[@]}"

CHRONIK_SLAPD=$(command -v slapd) go run ./tests/harness/runner test ldap -timeout 30m "$@" -- ./tests/interop/ldap
