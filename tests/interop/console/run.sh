#!/usr/bin/env bash
# The console in Chromium, on a cluster of three: see README.md beside this file. Installs what is missing, where there is apt-get.
#   run.sh [FILE...]   only these test files of the folder browser
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

. tests/install.sh
. tests/goflags.sh

missing=()
[ -n "${CHROMIUM:-}" ] || command -v chromium >/dev/null || missing+=(chromium)
command -v node >/dev/null || missing+=(nodejs)
command -v npm >/dev/null || missing+=(npm)
apt_install "${missing[@]}"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
GOGC=400 go build -o "$work/stage" ./tests/interop/console/serve
# The provider is a module of its own, which make lint does not reach. The tag leaves out its tracing.
GOGC=400 go build -C tests/interop/console/provider -tags no_otel -o "$work/provider" .
GOGC=400 go vet -C tests/interop/console/provider -tags no_otel .
cd tests/interop/console/browser
npm ci --silent --no-audit --no-fund
npm run --silent check
CHRONIK_STAGE=$work/stage CHRONIK_PROVIDER=$work/provider npm test -- "$@"
