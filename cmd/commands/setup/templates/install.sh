#!/bin/sh
# Installs the files of this folder on a machine that has the package of Chronik. Run it as root.
# If the configuration has changed, it starts the node, or restarts it once the cluster can spare it.
set -eu
CDPATH='' cd "$(dirname "$0")"
etc=/etc/chronik
export CHRONIK_CONFIG=$etc/chronik.toml
due=$etc/restart-due # exists until the restart has succeeded, and has the file that the node ran with

fail() { echo "install.sh: $*" >&2 && exit 1; }
put() { install --compare --mode 0640 --group chronik "$@"; }
await_turn() { chronik-server cluster can-stop --config "$1" --wait 10m >/dev/null; }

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

if [ ! -e $due ] && cmp -s $new $CHRONIK_CONFIG && cmp -s $new $etc/installed.toml; then
  echo "  no restart is needed" && exit
fi
notes=$(chronik-server config check $new 2>&1) || fail "$notes"

if [ -e $due ]; then
  # After an interrupted run, either file may say how the node is reached. A node that is not ready is
  # restarted at once, since the new file may be its repair.
  for file in $CHRONIK_CONFIG $due; do
    chronik-server cluster ready --config $file >/dev/null 2>&1 || continue
    await_turn $file
    break
  done
elif systemctl --quiet is-active chronik; then
  file=$CHRONIK_CONFIG
  [ -e $file ] || file=$new # It has been moved away.
  await_turn $file
  put $file $due
else
  put $new $due
fi
put --backup=numbered $new $CHRONIK_CONFIG
put $new $etc/installed.toml

if systemctl --quiet is-active chronik; then
  systemctl restart chronik
  chronik-server cluster ready --replicas --wait 10m >/dev/null
  echo "  restarted with $new"
else
  # The nodes of a new cluster are ready only when all of them run.
  systemctl --quiet enable --now chronik
  echo "  started with $new"
fi
rm $due
