#!/usr/bin/env bash
# Checks the alerts, and asks a real Prometheus that scrapes a cluster all that dashboards ask:
#   packaging/monitoring/check.sh
# Prometheus is taken from PATH, or else from Debian (apt) or conda-forge (micromamba) into the user's cache
# directory; nothing is installed on the machine. conda-forge has no promtool: then the alerts are only
# loaded, and their tests do not run, which is a failure in make verify.
set -euo pipefail
cd "$(dirname "$0")"

. ../../tests/install.sh

from_debian() {
  command -v apt-get && cd "$1" &&
    { apt-get download prometheus || { flock "$cache/apt.lock" apt-get update && apt-get download prometheus; }; } &&
    dpkg -x prometheus_*.deb deb && mv deb/usr/bin/prometheus deb/usr/bin/promtool .
}

from_conda() {
  command -v micromamba && micromamba create -q -y -p "$1/conda" -c conda-forge prometheus && mv "$1/conda/bin/prometheus" "$1"
}

if ! command -v prometheus >/dev/null; then
  if ! tools=$(cached prometheus-debian from_debian || cached prometheus-conda from_conda); then
    echo "check.sh: cannot get Prometheus, see above; put prometheus and promtool into PATH" >&2
    exit 1
  fi
  PATH=$tools:$PATH
fi

if command -v promtool >/dev/null; then
  promtool check config prometheus.yml
  promtool check config --syntax-only <(sed -E 's/# (scheme|tls_config|basic_auth):/\1:/' prometheus.yml)
  promtool check rules alloy.yml
  promtool test rules alerts_test.yml
else
  echo "check.sh: there is no promtool: the tests of the alerts are left out" >&2
  [ -z "${CI:-}" ] || exit 1
fi
# The other tests of the folder need no Prometheus, and run with the other Go tests.
cd ../..
PROMETHEUS=$(command -v prometheus) go run ./tests/harness/runner test dashboards \
  -run '^Test(DashboardsShowData|PrometheusScrapesASecuredCluster)$' -- ./tests/inprocess/monitoring ./tests/repo/pages
