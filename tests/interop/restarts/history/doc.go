// Package history checks what the clients of tests/interop/restarts report and log against what the cluster
// has stored. It starts no process and opens no connection.
//
// This package is not part of the supported API.
package history
