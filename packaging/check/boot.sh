#!/usr/bin/env bash
# boot.sh FOLDER DIST: boots systemd in a copy of this machine, and runs the trial systemd.sh there.
#
# The copy is an overlay as in copy.sh, and has no network but its own loopback. Start this script in a mount
# namespace of its own.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
copy=$1 dist=$2

# Erasure depends on the page cache of a real file system, so the node's data is not in the overlay.
data=$(mktemp -d /var/tmp/chronik-trial.XXXXXX)
# systemd-nspawn makes its cgroups below its own, with the same path in each hierarchy, and leaves them behind.
cgroups=()
while read -r hierarchy; do
  cgroups+=("$hierarchy/${data##*/}")
done < <(findmnt --noheadings --list --output TARGET --types cgroup2
  findmnt --noheadings --list --output TARGET --types cgroup --options name=systemd)
mkdir "${cgroups[@]}"
trap 'rm -rf "$data"; find "${cgroups[@]}" -depth -type d -delete' EXIT

mount -t tmpfs tmpfs /run # systemd-nspawn keeps its state there.
mount -t tmpfs -o size=1g tmpfs "$copy"
mkdir "$copy"/{changes,work,root}
mount -t overlay -o "lowerdir=/,upperdir=$copy/changes,workdir=$copy/work" overlay "$copy/root"
root=$copy/root
mkdir "$root/trial"
cp "$here/systemd.sh" "$dist"/*.deb "$root/trial"
sed --quiet 's/^\$ \(install .*\)/\1/p' "$here/../../docs/operate/upgrading.md" >"$root/trial/upgrade"
rm --force "$root/var/lib/man-db/auto-update" "$root/usr/sbin/policy-rc.d" "$root/etc/fstab"
rm -rf "$root"/etc/systemd/system/* "$root/var/log/journal" # The services of this machine stay off.

cat >"$root/etc/systemd/system/trial.service" <<'UNIT'
[Unit]
SuccessAction=exit
FailureAction=exit

[Service]
Type=exec
ExecStart=/trial/systemd.sh /trial
StandardOutput=file:/trial/output
UNIT

(
  for cgroup in "${cgroups[@]}"; do echo "$BASHPID" >"$cgroup/cgroup.procs"; done
  exec timeout 600 systemd-nspawn --quiet --directory "$root" --machine "chronik-trial-${data##*.}" --register no \
    --keep-unit --link-journal no --private-network --bind "$data:/var/lib/chronik" --console pipe \
    --boot systemd.unit=trial.service
) </dev/null >"$copy/console" 2>&1 && [ -e "$root/trial/passed" ] || { cat "$copy/console" "$root/trial/output"; exit 1; }
grep '^-- ' "$root/trial/output"
