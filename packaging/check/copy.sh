#!/usr/bin/env bash
# copy.sh FOLDER DIST: runs the trials of packages, image, manual and README in a copy of this machine.
#
# The copy is an overlay: it has all files of this machine, and what is written there stays in memory and goes
# with this process. Start it in namespaces of its own for mounts and processes.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
copy=$1 dist=$2

mount -t tmpfs -o size=4g tmpfs "$copy"
mkdir "$copy"/{changes,work,root}
mount -t overlay -o "lowerdir=/,upperdir=$copy/changes,workdir=$copy/work" overlay "$copy/root"
root=$copy/root
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/run" # no systemd to talk to: maintainer scripts have to bear that
mkdir "$root/trial"
cp -r "$here" "$dist" "$root/trial"

rm --force "$root/var/lib/man-db/auto-update" # or each installation makes the index of all manuals anew

inside() { chroot "$root" env DEBIAN_FRONTEND=noninteractive "$@"; }
if ! { command -v rpm && command -v jq; } >/dev/null; then
  inside sh -c 'install="apt-get install -y -qq --no-install-recommends rpm jq"
    $install || { apt-get update -qq && $install; }' >"$copy/apt" 2>&1 || { cat "$copy/apt"; exit 1; }
fi
# Without a way to the network every port is free, those that users know, too.
for trial in deb rpm image docker compose readme; do
  printf -- '-- %s\n' "$trial"
  mkdir "$root/trial/tmp"
  inside timeout 600 unshare --net --mount env --chdir="$here/../.." TMPDIR=/trial/tmp \
    sh -c "ip link set lo up && exec /trial/check/$trial.sh /trial/dist"
  rm -rf "$root/trial/tmp" # the data of nodes, which would fill the memory
done
