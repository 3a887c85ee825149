// Package aliases keeps the documentation of the type aliases in the supported packages complete.
//
// For an alias, go doc shows its comment, but no field and no method. So the comment of each alias ends with
// a copy of the definition behind it, from the line "This type is defined as" on. The test fails if a copy is
// missing or stale, and go test ./tests/repo/aliases -update writes them all, also for new aliases. The text
// above that line is written by hand. Aliases of other modules' types get no copy.
//
// This package is not part of the supported API.
package aliases
