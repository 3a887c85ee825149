// Package arch checks the architectural rules that the compiler cannot enforce.
//
//	file           checks
//	layers_test    imports point to lower layers; a reserved library has listed importers; one doc.go each
//	cards_test     each actor has a card; the card, messages.go and Receive agree
//	bans_test      actors do not wait, lock or read the clock; only I/O code runs in goroutines
//	hangs_test     the spec of each actor has a hang policy
//	sizes_test     files, functions and lines are short
//	tree_test      the live tree of a node is the one that actors/doc.go draws
//
// vocabulary_test checks that file names, identifiers, comments and the manual have no retired metaphors.
//
// The limits and exceptions are in table_test.go. The checks read the source with go/parser. They compare the
// types in a case by their names as written, which is enough as long as packages are imported under their own
// names.
//
// It does not check style: gofmt, go vet and staticcheck do that.
//
// This package is not part of the supported API.
package arch
