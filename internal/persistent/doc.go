// Package persistent offers the maps of package immutable behind interfaces.
//
// Go compiles all methods of a generic type again in each package that can reach the type, even through the
// unexported fields of an imported struct. Most packages reach the metadata image. With an interface in its
// fields, only the package that creates a map compiles it.
package persistent
