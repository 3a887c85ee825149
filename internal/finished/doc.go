// Package finished has the offsets after the start offset of a share-partition whose records are finished,
// in the form in which mirrors, imports and backups carry them. Acknowledged and archived records are not
// told apart, and delivery counts are left out, so neighbours merge and most ranges take two bytes.
//
//	ranges   for each, ascending:  gap uvarint | length uvarint
//	digest   count uvarint, and for each part, ascending:  gap uvarint | length uvarint | sum, 8 bytes
//	delta    a digest of the parts that the receiver has already, and then the ranges outside them
//
// A gap counts the offsets since the end of the one before, or since 0. A sum is the beginning of the SHA-256
// of the ranges within the part. Backups and cuts store ranges, so their layout must not change.
//
// The package is pure, and any package may import it.
//
// This package is not part of the supported API.
package finished
