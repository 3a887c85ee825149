// Command billing is the smallest program with a node, a producer and a consumer group as actors of
// protoactor-go. Each run writes one order and bills it. docs/use/embedding.md quotes it.
//
// This package is not part of the supported API.
package main
