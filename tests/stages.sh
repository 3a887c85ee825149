# The part that .ci/run and tests/verify.sh have in common. Source this file in the root of the checkout. All stages run
# even if one fails, and the report at the end names the failures.
. tests/install.sh
export CI=true # No result comes from Go's cache, and a missing program fails the tests that need it.
rm -rf bin/results
status=0

# side_by_side COMMAND... runs the commands at once, and sets status if one of them fails.
side_by_side() {
  local command pid pids=()
  for command in "$@"; do
    $command &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || status=1; done
}

# The Go tests use these programs where they exist: the shells for completion, and kcat as a client of clusters.
missing=()
for program in zsh fish kcat; do command -v "$program" >/dev/null || missing+=("$program"); done
apt_install "${missing[@]}" || status=1
