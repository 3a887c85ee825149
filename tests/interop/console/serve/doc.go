// Serve runs a cluster with the console enabled, for the browser tests and for work on the console:
//
//	go run ./tests/interop/console/serve
//
// Serve prints the addresses as one line of JSON. It then reads commands such as "kill 2" and "run 2" from
// standard input, one per line, and answers each with a line. It exits when standard input closes.
// The command "figures" returns stage.Figures as JSON, or an error as a JSON string.
//
// This package is not part of the supported API.
package main
