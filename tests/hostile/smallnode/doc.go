// Package smallnode sends large requests on many connections to the server program with 512 MiB of memory. The node
// must survive them within that memory, and a normal client beside them must get all of its records back.
//
// The node runs in a cgroup. Where systemd gives it none, the test boots a Linux of its own for it (tests/machine).
// Where that is not possible either, the test measures the node's resident memory.
//
// The package has only tests, and nothing imports it.
package smallnode
