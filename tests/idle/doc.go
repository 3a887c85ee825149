// Package idle keeps a process of a benchmark out of the way: it runs only when no other process wants to.
// Load that in production would come from other machines must not be measured as latency of the server beside
// it. Tests do not use it, because on a busy machine such a process hardly runs at all.
//
// Only benchmarks below tests/ import it.
package idle
