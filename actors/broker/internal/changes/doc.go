// Package changes carries out what operators and other nodes ask of a node: it admits, joins and removes
// nodes, switches maintenance and moves, changes settings, starts backup jobs, and audits all that. It has no
// actor, and waits only on the goroutines of the HTTP listener, the peer listener and background tasks.
//
// Only actors/broker imports this package. It is not part of the supported API.
package changes
