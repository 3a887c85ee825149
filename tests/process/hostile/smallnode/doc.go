// Package smallnode sends large requests on many connections to the server program with 512 MiB of memory.
// The node must survive them within that memory, and a normal client beside them must get all of its records
// back.
//
// If systemd provides a cgroup, the node runs in it, detects the memory limit and is killed if it exceeds the
// limit. Otherwise the limit is configured, and the test checks the node's peak RSS. In that case the flag
// -machine boots User-Mode Linux (tests/harness/machine) to get a cgroup. The flag is off by default, because
// User-Mode Linux makes almost no progress on a busy host.
//
// The package has only tests, and nothing imports it. This package is not part of the supported API.
package smallnode
