#!/bin/sh
# Installs the files of this folder on a machine that has the package of Chronik. Run it as root.
# If the configuration has changed, it starts the node, or restarts it once the cluster can spare it.
set -eu
cd "$(dirname "$0")"
etc=/etc/chronik
export CHRONIK_CONFIG=$etc/chronik.toml

fail() { echo "install.sh: $*" >&2 && exit 1; }
put() { install --compare --mode 0640 --group chronik "$@"; }

new=chronik.toml
if [ -e transition.toml ]; then
  # The file finish asks for the second restart. installed.toml is the last file that this script has
  # installed, so a node that has been closed stays closed.
  if [ ! -e finish ] && { [ ! -e $etc/installed.toml ] || grep -q User:ANONYMOUS $etc/installed.toml; }; then
    new=transition.toml
  fi
elif [ ! -e $etc/installed.toml ] && [ -e /var/lib/chronik/meta.properties ]; then
  fail "/var/lib/chronik has the data of a cluster; chronik-server init --from secures that one"
fi

known=false
for file in $new open.toml $etc/installed.toml /usr/share/chronik/chronik.toml; do
  if [ ! -e $CHRONIK_CONFIG ] || cmp -s $file $CHRONIK_CONFIG; then known=true; fi
done
$known || fail "$CHRONIK_CONFIG has been edited; make $new in this node's folder the same, or move it away"

# A running node loads these by itself. A key that is replaced stays as a backup.
put ca.pem crl.pem $etc
put --backup=numbered node.key $etc
put node.pem $etc
[ ! -e first-user ] || put first-user $etc

if ! cmp -s $new $CHRONIK_CONFIG || ! cmp -s $new $etc/installed.toml; then
  notes=$(chronik-server config check $new 2>&1) || fail "$notes"
  # The node is asked now, while its file still says how it is reached.
  if systemctl --quiet is-active chronik && [ ! -e $etc/restart-due ]; then
    chronik-server cluster can-stop --wait 10m >/dev/null
  fi
  touch $etc/restart-due
  put --backup=numbered $new $CHRONIK_CONFIG
  put $new $etc/installed.toml
fi

if [ ! -e $etc/restart-due ]; then
  echo "  no restart is needed"
elif systemctl --quiet is-active chronik; then
  systemctl restart chronik
  chronik-server cluster ready --replicas --wait 10m >/dev/null
  echo "  restarted with $new"
else
  # The nodes of a new cluster are ready only when all of them run.
  systemctl --quiet enable --now chronik
  echo "  started with $new"
fi
rm -f $etc/restart-due
