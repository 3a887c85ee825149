// Package spelling finds the word that a mistyped one was meant to be. Any package may import it.
//
// This package is not part of the supported API.
package spelling
