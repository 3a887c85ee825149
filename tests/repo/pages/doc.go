// Package pages runs the procedures of the pages under docs/: the exact commands, on nodes that it starts.
// It compares the output of each command with the output on the page; numbers may differ.
//
//	go test ./tests/repo/pages -run .     run them
//	go test ./tests/repo/pages -update    and write the output into the pages
//
// The pages name hosts such as node-1.example, and the test maps each host to a local directory. page.go
// parses a page. machine.go substitutes local paths and addresses in the commands, and reverses the
// substitution in their output. operator_test.go stands in for ssh and systemd, so that the scripts of
// init run.
//
// This package is not part of the supported API.
package pages
