// Package record makes the records of the interoperability runs and computes digests of what is read. The
// rules are in the README two folders up; the programs in other languages follow the same ones.
//
// It does not depend on a client. The client packages beside it and main import it.
//
// This package is not part of the supported API.
package record
