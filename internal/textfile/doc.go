// Package textfile turns the bytes of a file or a pipe into text. Any package may import it.
//
// A byte order mark at the start selects UTF-8 or UTF-16, and is dropped: Windows editors add one, and
// PowerShell writes UTF-16. Without a mark nothing is guessed. No byte is ever replaced by U+FFFD, because
// that would change a record or a secret; input that cannot be decoded is an error that says how to save it.
//
// The package leaves line ends to the parser of each format.
//
// This package is not part of the supported API.
package textfile
