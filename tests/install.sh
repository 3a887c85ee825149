# Shell functions with which the test scripts install what they use. Source this file.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/chronik
mkdir -p "$cache"

# cached NAME INSTALLER [INPUT...] prints a directory in the user's cache that the shell function INSTALLER has filled.
# INSTALLER gets the directory as its argument. It runs again only after its own text or one of the input files has
# changed, or if it did not finish. Its output goes to the standard error.
cached() {
  local name=$1 installer=$2 dir
  shift 2
  dir=$cache/$name-$({ declare -f "$installer"; cat /dev/null "$@"; } | sha256sum | cut -c1-12)
  (
    flock 9 || exit
    [ -e "$dir/.complete" ] || { rm -rf "$dir" && mkdir "$dir" && "$installer" "$dir" >&2 && touch "$dir/.complete"; }
  ) 9>"$cache/$name.lock" && echo "$dir"
}

# apt_install PACKAGE... installs Debian packages. Scripts that run side by side take turns, because apt refuses to
# run twice at once.
apt_install() {
  local sudo=()
  [ $# -gt 0 ] || return 0
  echo "installing $*"
  command -v apt-get >/dev/null || { echo "there is no apt-get: install them by other means" >&2; return 1; }
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  (
    flock 9 && "${sudo[@]}" apt-get update -qq &&
      "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
  ) 9>"$cache/apt.lock"
}
