#!/usr/bin/env bash
# Installs what the manual tells its readers to have, and runs the recipes. The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
. tests/goflags.sh
. tests/install.sh

missing=()
for pair in javac:default-jdk-headless mvn:maven node:nodejs npm:npm curl:curl kcat:kcat; do
  command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
done
python3 -c 'import ensurepip, venv' || missing+=(python3 python3-venv)
apt_install "${missing[@]}"

# Debian's package would start a server of its own.
fill_postgres() { micromamba create --yes --quiet --prefix "$1/conda" --channel conda-forge postgresql=17; }
postgres=$(cached manual-postgres fill_postgres)
mkdir -p "$postgres/bin"
ln -sf "$postgres"/conda/bin/{initdb,postgres,pg_isready,createdb,psql} "$postgres/bin"

KCAT=$(command -v kcat) go run ./tests/harness/runner test properties -run '^TestOtherClientsTakeTheProperties$' -- ./tests/repo/pages
PATH=$postgres/bin:$PATH go run ./tests/harness/runner test manual -parallel 2 -timeout 60m "$@" -- ./tests/interop/manual
