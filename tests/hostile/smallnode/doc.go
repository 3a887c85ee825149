// Package smallnode sends large requests on many connections to the server program with 512 MiB of memory.
// The node must survive them within that memory, and a normal client beside them must get all of its records
// back.
//
// Where systemd gives one, the node runs in a cgroup, finds its limit by itself and is killed beyond it.
// Elsewhere the node is told its limit, and the test checks the peak of its resident memory. There, the flag
// -machine boots a Linux of its own for a cgroup (tests/machine). That is not the default, since such a Linux
// hardly advances on a busy host.
//
// The package has only tests, and nothing imports it.
package smallnode
