#!/usr/bin/env bash
# Prints the path of the server of an earlier commit, by default of the latest release. The server is built from
# the git history once and kept in the user's cache directory. It is built without cgo and with -trimpath, like the
# tests, so Go's build cache already has every package that has not changed since that commit.
set -euo pipefail
name=${1:-bd3b152b}

cd "$(dirname "$0")/../.."
if ! commit=$(git rev-parse --verify --quiet "$name^{commit}"); then
  echo "The upgrade tests build the server of commit $name, and the git history of this checkout lacks it." >&2
  echo "Use a full clone, or complete a shallow one with: git fetch --unshallow" >&2
  exit 1
fi
cache=${XDG_CACHE_HOME:-$HOME/.cache}/chronik/server-$commit
if [ ! -x "$cache/chronik-server" ]; then
  mkdir -p "$cache"
  sources=$(mktemp -d "$cache/sources.XXXXXX")
  trap 'rm -rf "$sources"' EXIT
  git archive "$commit" | tar -x -C "$sources"
  CGO_ENABLED=0 GOGC=400 GOFLAGS=-trimpath GOWORK=off go build -C "$sources" -buildvcs=false ./cmd/chronik-server >&2
  mv "$sources/chronik-server" "$cache/" # It appears whole or not at all, also when two runs build at once.
fi
echo "$cache/chronik-server"
