#!/usr/bin/env bash
# Prints the path of the server of a release, such as 0.2.0, by default of the latest. The server is built from
# the git history once and kept in the user's cache directory. It is built in the same configuration as the
# tests, so Go's build cache already has every package that has not changed since that release.
set -euo pipefail
cd "$(dirname "$0")"
table=../released/releases.txt
release=${1:-$(awk '/^[0-9]/ { latest = $1 } END { print latest }' "$table")}
commit=$(awk -v release="$release" '$1 == release { print $2 }' "$table")
if [ -z "$commit" ]; then
  echo "$PWD/$table has no release $release." >&2
  exit 1
fi
if ! git rev-parse --verify --quiet "$commit^{commit}" >/dev/null; then
  echo "The upgrade tests build the server of release $release, and the git history of this checkout lacks it." >&2
  echo "Use a full clone, or complete a shallow one with: git fetch --unshallow" >&2
  exit 1
fi
cache=${XDG_CACHE_HOME:-$HOME/.cache}/chronik/server-$commit
if [ ! -x "$cache/chronik-server" ]; then
  mkdir -p "$cache"
  sources=$(mktemp -d "$cache/sources.XXXXXX")
  trap 'rm -rf "$sources"' EXIT
  git -C "$(git rev-parse --show-toplevel)" archive "$commit" | tar -x -C "$sources"
  . ../../goflags.sh
  GOGC=400 GOWORK=off go build -C "$sources" -buildvcs=false ./cmd/chronik-server >&2
  mv "$sources/chronik-server" "$cache/" # It appears whole or not at all, also when two runs build at once.
fi
echo "$cache/chronik-server"
