#!/usr/bin/env bash
# Installs Azurite, and runs on it the tests of storage/bucket and those of real nodes with tiered storage and backups.
# The arguments are flags of go test.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
here=$PWD/tests/interop/azure
. tests/goflags.sh
. tests/install.sh

command -v npm >/dev/null || apt_install nodejs npm
fill_azurite() { cp "$here"/{package*.json,.npmrc} "$1" && (cd "$1" && npm ci --ignore-scripts); }
installed=$(cached azurite fill_azurite "$here"/package*.json)

# The skipped tests have a folder as their bucket, or are about S3 itself.
CHRONIK_AZURITE=$installed/node_modules/.bin/azurite-blob go run ./tests/harness/runner test azure -timeout 30m -parallel 3 \
  -skip 'PowerLoss|SilentBucket|FetchWaits|RealServer' "$@" -- ./storage/bucket ./tests/process/tiered
