// Package assignor implements the server-side partition assignors of consumer groups (KIP-848) and share
// groups (KIP-932). It is pure, and its result does not depend on the order of the members.
//
//	name      gives each member                                            sticky
//	uniform   the same number of partitions, within one                    yes, as far as balance allows
//	range     a contiguous range of each topic, the same range of topics   no
//	          with equal partition counts
//	simple    partitions that other members of a share group may have too  yes, as far as balance allows
//
// Members with different subscriptions cannot always have equally many partitions. Then uniform never gives a
// member two more partitions than another one that could take one of them.
//
//	file              holds
//	assignor.go       the input, and the assignors by name
//	range.go          range
//	uniform.go        uniform, when all members subscribe to the same topics
//	heterogeneous.go  uniform, when their subscriptions differ
//	simple.go         simple
//
// Racks are ignored, as in Kafka 4. The package knows nothing of epochs, records and clients. Imported by
// actors/coordinator/groups/consumer and actors/coordinator/groups/share.
//
// This package is not part of the supported API.
package assignor
