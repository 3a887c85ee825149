# The build configuration of the Makefile, for scripts that also run without it. Source this file. A script that builds
# in another configuration compiles every package again.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false"
export CGO_ENABLED=0 GOFLAGS
