#!/usr/bin/env bash
# Tries what "make dist" makes as its users would: installs the packages, runs the image, renders the chart.
#
#     packaging/check.sh            takes a few minutes; needs Linux and root
#
# Packages are installed in a copy of this machine (check/copy.sh) whose changes are thrown away, with a network
# of its own, so that nothing here notices. A second copy boots systemd (check/boot.sh).
# Tools come from conda-forge and Debian.
#
# Not tried here: pulling and pushing images, since no Docker engine runs in CI. Archives for macOS are only looked into.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [ "$(uname -s)" != Linux ] || [ "$(id -u)" != 0 ]; then
  echo "check.sh installs packages in a copy of this machine. That takes Linux and root: sudo packaging/check.sh" >&2
  exit 2
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
say() { printf '\n== %s (%d s)\n' "$1" "$SECONDS"; }

say "tools"
. tests/install.sh
fill_tools() { micromamba create --yes --quiet --prefix "$1/conda" --channel conda-forge kubernetes-helm docker-compose; }
tools=$(cached packaging-tools fill_tools)
PATH=$PATH:$tools/conda/bin
{ command -v curl && command -v openssl; } >/dev/null || apt_install curl openssl
command -v systemd-nspawn >/dev/null || apt_install systemd systemd-container

say "build for this machine"
arch=$(go env GOARCH)
GOGC=400 go run -C packaging/dist . -only "linux/$arch" -out "$work/dist"
(cd "$work/dist" && sha256sum --quiet --check SHA256SUMS)

say "Helm chart"
GOGC=400 go test -C packaging/dist -count=1 -short -timeout 1h . # One test compiles the server for macOS.
packaging/check/chart.sh "$work/dist"

say "Compose files"
mkdir "$work/dist/compose"
for file in packaging/compose/*.yaml; do
  name=$(basename "$file" .yaml)
  docker-compose --file "$file" config --format json >"$work/dist/compose/$name.json"
  docker-compose --file "$file" --file "packaging/compose/registry/$name.yaml" config --format json \
    >"$work/dist/compose/$name-registry.json"
done
for page in docs/start/containers.md docs/reference/import.md; do
  sed -n '/^# compose.yaml$/,/^```$/{/^```$/!p}' "$page" |
    docker-compose --file - config --format json >"$work/dist/compose/$(basename "$page" .md).json"
done

say "packages and image, in a copy of this machine"
mkdir "$work/copy"
unshare --mount --pid --fork --kill-child packaging/check/copy.sh "$work/copy" "$work/dist"

say "the service, under systemd in another copy"
mkdir "$work/boot"
unshare --mount packaging/check/boot.sh "$work/boot" "$work/dist"

say "all is well"
