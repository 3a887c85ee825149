#!/usr/bin/env bash
# systemd.sh FOLDER: installs the .deb of a folder, and tries the service under the systemd that boot.sh has started.
# Only for a machine that is thrown away.
set -Eeuo pipefail
trap 'echo "failed in line $LINENO: $BASH_COMMAND"; journalctl --unit chronik --lines 30 --output cat' ERR
configuration=/etc/chronik/chronik.toml data=/var/lib/chronik

step() { echo "-- systemd: $1"; }
property() { systemctl show --value --property "$1" chronik; }
fails() { ! "$@"; }

# eventually COMMAND...: the command has to succeed within a minute.
eventually() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

# configure LINE...: puts settings in front of those of the package, and makes logged ignore the earlier entries.
configure() {
  printf '%s\n' "$@" | cat - /usr/share/chronik/chronik.toml >$configuration
  journalctl --sync
  since=$(date +@%s.%6N)
}

# logged PRIORITY PATTERN: the node has written such a line with exactly this priority.
logged() {
  journalctl --identifier chronik-server --since "$since" --priority "$1..$1" --output cat | grep "$2" >/dev/null
}

# refuses PATTERN: neither start nor restart succeeds, and the journal has the reason as an error.
refuses() {
  fails systemctl restart chronik
  systemctl stop chronik
  fails systemctl start chronik
  systemctl stop chronik
  eventually logged err "$1"
}

dpkg --install "$1"/*.deb

step "a single node serves when its start returns"
configure
systemctl enable --now chronik
chronik cluster ready
echo hello | chronik write greetings
eventually logged info '^{"level":"info".*chronik is ready'
[ "$(property TimeoutStartUSec)" = infinity ]

step "the filter allows the system calls of the storage and the sockets"
for call in mincore fadvise64 fallocate fdatasync flock ioctl madvise preadv2 pwritev sendfile statx \
  sync_file_range timerfd_create; do
  [[ " $(property SystemCallFilter) " = *" $call "* ]] || { echo "the unit forbids $call"; exit 1; }
done

step "reload and SIGHUP"
pid=$(property MainPID)
configure 'log_level = "debug"' 'rack = "moved"'
systemctl reload chronik
eventually logged info '"applied":\["log_level"\].*chronik has reloaded'
eventually logged warning '"settings":\["rack"\].*restart'
configure 'no_such_setting = 1'
fails systemctl reload chronik
eventually logged err 'no_such_setting'
configure
kill -HUP "$pid"
eventually logged info 'chronik has reloaded'
eventually systemctl --quiet is-active chronik
[ "$(property MainPID)" = "$pid" ]
[ "$(chronik read greetings)" = hello ]

step "stop"
systemctl stop chronik
[ "$(property ActiveState) $(property Result) $(property ExecMainStatus)" = "inactive success 0" ]
eventually logged info 'chronik has stopped'

step "a start fails without its configuration, its storage or a port"
configure 'no_such_setting = 1'
refuses 'no_such_setting'
configure
mv $data/wal $data/unmounted
refuses 'is incomplete'
mv $data/unmounted $data/wal
systemd-run --quiet --unit occupant --socket-property ListenStream=127.0.0.1:9092 true
configure
refuses 'address already in use'
systemctl stop occupant.socket

step "trimmed records are erased"
has_records() { grep --recursive --quiet --include "$1" private-value $data; }
configure
sed -i 's/^\[storage\]$/&\nsort_after = "1s"\nerase_after = "8s"/' $configuration
systemctl start chronik
printf 'private-value\n%.0s' {1..100} | chronik write people
printf 'other\n%.0s' {1..100} | chronik write people
systemctl stop chronik
runuser -u chronik -- chronik storage sort --config $configuration
systemctl start chronik
has_records '*.log'
chronik topic trim people --partition 0 --before 100 --yes
eventually fails has_records '*'
chronik cluster status --wait 20s

step "the upgrade of the manual replaces the program that the unit starts"
systemctl stop chronik
mkdir /trial/new
{ cat /usr/bin/chronik-server; echo new; } >/trial/new/chronik-server
(cd /trial && bash -e upgrade)
systemctl start chronik
cmp "/proc/$(property MainPID)/exe" /trial/new/chronik-server

step "a start waits for its ports, and not for a quorum"
systemctl stop chronik
find $data -mindepth 1 -delete
peers='peers = [
  { id = 1, kafka = "127.0.0.1:9092", raft = "127.0.0.1:5001" },
  { id = 2, kafka = "127.0.0.1:9093", raft = "127.0.0.1:5002" },
  { id = 3, kafka = "127.0.0.1:9094", raft = "127.0.0.1:5003" },
]'
for port in 5001 8081 9092 10001; do
  systemd-run --quiet --unit "occupant-$port" --socket-property "ListenStream=127.0.0.1:$port" true
  configure "$peers" 'registry.bind = "127.0.0.1:8081"'
  refuses "$port.*in use"
  systemctl stop "occupant-$port.socket"
done
timeout 60 systemctl start chronik
fails chronik cluster ready
systemctl reload chronik
eventually logged info 'chronik has reloaded'

touch /trial/passed
