#!/usr/bin/env bash
# rpm.sh DIST: reads the .rpm, installs it, starts the service, upgrades, removes it. Debian has the tools that the
# package needs, but its rpm does not know that. Only for a machine that is thrown away.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/service.sh"
package=$(echo "$1"/*.rpm)
configuration=/etc/chronik/chronik.toml

rpm --query --info --list --package "$package"
rpm --query --configfiles --package "$package" | grep -qx $configuration

rm -rf /var/lib/chronik # of the trial before
rpm --install --nodeps "$package"
asked
[ "$(stat -c %U:%G:%a $configuration)" = root:chronik:640 ]
systemctl enable --now chronik
ready
asked start
echo hello | chronik write greetings

echo "# a change" >>$configuration
rpm --upgrade --nodeps --force "$package" # to the same version: Debian has none of the tools to make another one
asked restart
ready
[ "$(chronik read greetings)" = hello ]
grep -q "a change" $configuration
[ "$(stat -c %U:%G:%a $configuration)" = root:chronik:640 ]
[ ! -e /etc/chronik/.chronik.toml.upgrade ]

rpm --erase chronik
asked stop
[ ! -e /usr/bin/chronik ]
[ -e /var/lib/chronik/meta.properties ]
grep -q "a change" $configuration.rpmsave
