// Package crossrack exports the bytes that a node exchanges with other racks, for which clouds charge.
//
// It reads the counts of the links and of Fetch when it is scraped, so the data paths do not know the racks
// of peers. Only actors/broker imports it.
//
// This package is not part of the supported API.
package crossrack
