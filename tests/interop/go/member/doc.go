// Package member hosts group members of the Go clients. It reads commands from standard input and reports on
// standard output what the members do, in the form that the README two folders up describes. The programs in
// other languages do the same.
//
// It does not depend on a client. The client packages beside it and main import it.
//
// This package is not part of the supported API.
package member
