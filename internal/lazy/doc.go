// Package lazy puts off work that would otherwise be done when the program starts, and that most commands
// never need.
//
// This package is not part of the supported API.
package lazy
