# shellcheck shell=bash
# For the trials: puts a stand-in into the place of systemctl, since no systemd runs in that copy. For people and for
# the scripts of packages it does with the service what its unit says, and notes in /run/asked what it was asked for.

mkdir --parents /run/systemd/system # by which scripts see that systemd runs
install "$(dirname "${BASH_SOURCE[0]}")/systemctl.sh" /usr/bin/systemctl
rm --force /run/asked /run/enabled /usr/sbin/policy-rc.d # containers forbid services to start

# asked VERB...: what was asked for since the last call has to be this.
asked() {
  local got
  got=$(cat /run/asked 2>/dev/null || :)
  rm --force /run/asked
  [ "$got" = "$(printf '%s\n' "$@")" ] || { echo "systemctl was asked for: ${got:-nothing}; want: $*"; return 1; }
}

# ready waits until the node serves clients.
ready() { chronik cluster ready --wait 20s || { cat /run/chronik.log; return 1; }; }
