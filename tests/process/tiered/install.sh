#!/usr/bin/env bash
# Prints the path of weed, the program of SeaweedFS, which is the S3 server of these tests. It is taken from PATH,
# or else installed from conda-forge (micromamba) into the user's cache folder, once.
set -euo pipefail
version=4.18
cache=${XDG_CACHE_HOME:-$HOME/.cache}/chronik/seaweedfs-$version

command -v weed && exit
if [ ! -x "$cache/weed" ]; then
  if ! command -v micromamba >/dev/null; then
    echo "there is neither weed nor micromamba in PATH" >&2
    exit 1
  fi
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/install.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  micromamba create -q -y -p "$work/conda" --override-channels -c conda-forge "seaweedfs=$version" >&2
  cp "$work/conda/bin/weed" "$work/weed"
  mv "$work/weed" "$cache/weed" # whole or not at all, also when two runs install at once
fi
echo "$cache/weed"
