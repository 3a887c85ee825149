// Package cert implements chronik-server cert. Package pki does the work in a folder on this machine, and
// this package prints the result and says which files to copy where. It contacts no node.
//
// Only cmd/chronik-server imports the package. This package is not part of the supported API.
package cert
