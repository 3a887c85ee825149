// Package idgaps keeps the schema registry from giving out an ID that a lost record of _schemas had. Whenever
// the topic may lack records, the new IDs of all contexts begin beyond a gap.
//
// The state is the cluster config schema.registry.id.gaps, which outlives the topic. It is a list to which
// writers only append, and whose order has no meaning, so they need no coordination:
//
//	CAUSE+SIZE  a gap of that size is due
//	CAUSE=ID    the gap was made, and new IDs are higher than this one
//	ID          the topic has had an ID this high
//
// A gap is made by the first write to the topic after its cause, above the highest ID in the list and in the
// topic. The last kind of entry keeps that base close to the truth if the topic loses many IDs at once.
//
// The package is pure. The registry's actor, restores and imports use it.
//
// This package is not part of the supported API.
package idgaps
