// Package spelling helps to word messages: it finds the word that a mistyped one was meant to be, and
// shortens lists. Any package may import it.
//
// This package is not part of the supported API.
package spelling
