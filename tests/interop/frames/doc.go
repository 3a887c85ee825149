// Package frames compares which compressed batches a produce accepts with which ones the decoders of Apache
// Kafka's Java client can read. The batches are seeded variants of each codec's framings, whole and damaged.
//
//	make frames
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package frames
