// Package digest summarizes the committed batches of a log in a kilobyte or two, so that replicas can be
// compared without reading them again.
//
// The replicas of a partition are scrubbed at different times, so their logs have different starts and ends.
// A Digest is therefore a list of ranges whose boundaries follow from the offsets alone: a range ends with a
// batch that reaches a multiple of a power of two. The sums of adjacent ranges can be added, so two digests
// are compared between each pair of boundaries that both have.
//
// Fillers count as nothing, since replicas cut them differently.
//
// The package is pure. It is not part of the supported API.
package digest
