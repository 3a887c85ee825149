// Package bytereader reads varints, counts and byte strings from a slice that may be truncated or malformed.
// Any package above schema and protocol may import it.
//
// The first failure is sticky, so a caller reads all its fields and checks Done once.
//
// The package knows no format and allocates nothing. The reader of franz-go's kbin would not do, because it
// has no unsigned varints of 64 bits and takes no limits.
//
// This package is not part of the supported API.
package bytereader
