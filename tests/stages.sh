# The part that .ci/run and `make verify` have in common. Source this file in the root of the checkout.
. tests/install.sh
export CI=true # No result comes from Go's cache, and a missing program fails the tests that need it.

# The Go tests use these programs where they exist: the shells for completion, and kcat as a client of clusters.
missing=()
for program in zsh fish kcat; do command -v "$program" >/dev/null || missing+=("$program"); done
apt_install "${missing[@]}"
