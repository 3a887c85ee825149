#!/usr/bin/env bash
# deb.sh DIST: installs the .deb, starts the service, writes a record, upgrades to other versions, removes, installs
# again, purges: record and configuration stay, and the service is restarted when it should be, once. Only for a
# machine that is thrown away.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/service.sh"
package=$(echo "$1"/*.deb)
configuration=/etc/chronik/chronik.toml
template=/usr/share/chronik/chronik.toml

dpkg --install "$package"
asked
systemd-analyze verify chronik.service
[ "$(stat -c %U:%G:%a $configuration)" = root:chronik:640 ]
cmp $template $configuration
chronik version
bash -c 'source /usr/share/bash-completion/completions/chronik && complete -p chronik' >/dev/null

systemctl enable --now chronik
ready
asked start
echo hello | chronik write greetings

# upgrade NUMBER: to a package that differs in its version and in the configuration that it brings. A question
# of dpkg would make it fail.
contents=$(mktemp -d)
dpkg-deb --raw-extract "$package" "$contents"
upgrade() {
  sed -i "s/^Version: .*/Version: 99.$1-1/" "$contents/DEBIAN/control"
  echo "# new in 99.$1" >>"$contents/$template"
  dpkg-deb --build -Znone "$contents" "$contents.deb" >/dev/null
  dpkg --install "$contents.deb" </dev/null | tee /run/said
}

cp $configuration /run/before
upgrade 1 # the configuration stays although nobody has changed it
asked restart
ready
cmp $configuration /run/before
[ "$(stat -c %U:%G:%a $configuration)" = root:chronik:640 ]

echo "# a change" >>$configuration
upgrade 2 # now it is the administrator's
asked restart
ready
[ "$(chronik read greetings)" = hello ]
grep -q "a change" $configuration
grep -q "new in 99.2" $template

echo "of_another_version = 1" >>$configuration
upgrade 3 # the new program would not start, so the old one goes on
asked
grep -q "of_another_version: is not a setting" /run/said
sed -i '$d' $configuration
ready

systemctl stop chronik
asked stop
upgrade 4 # who has stopped it does not want it started
asked
user=$(id -u chronik)
systemctl start chronik
ready
rm /run/asked

dpkg --remove chronik
asked stop
[ ! -e /usr/bin/chronik ]
dpkg --install "$package" # finds user, data and configuration
asked
[ "$(id -u chronik)" = "$user" ]
grep -q "a change" $configuration
systemctl start chronik
ready
[ "$(chronik read greetings)" = hello ]

dpkg --purge chronik | tee /run/said
[ ! -e /etc/chronik ]
grep -q "$configuration was deleted" /run/said
[ -e /var/lib/chronik/meta.properties ] # records are nobody's configuration

# In earlier packages the configuration is a conffile. Edited or not, it outlives an upgrade and a removal.
grep -v '^#' "$contents/$template" >"$contents/$configuration"
echo $configuration >"$contents/DEBIAN/conffiles"
sed -i "s/^Version: .*/Version: 0~earlier-1/" "$contents/DEBIAN/control"
dpkg-deb --build -Znone "$contents" "$contents.deb" >/dev/null
for edit in "" "# a change"; do
  dpkg --install "$contents.deb"
  printf %s "$edit" >>$configuration
  cp $configuration /run/before
  dpkg --install "$package" </dev/null
  dpkg --remove chronik
  cmp $configuration /run/before
  dpkg --purge chronik
  [ ! -e /etc/chronik ]
done
