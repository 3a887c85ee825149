// Package startballast keeps the garbage collector from running while the packages of the program are
// initialised, and makes it run less often in a command. It does so with a block that is never touched, so it
// takes no memory, but that counts as live data.
//
// Go initialises a package as soon as its imports are initialised, so this one must import nothing.
//
// This package is not part of the supported API.
package startballast
