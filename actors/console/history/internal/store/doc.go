// Package store keeps one day of a node's time series in bounded memory. It has no clock and no goroutine.
//
// Each sample goes into all Tiers. A rate is the mean of its bucket, and a gauge is the value at the end of
// its bucket. Buckets are aligned to Unix time, so those of different nodes can be added. A row is stored
// only if it differs from the one before, so an idle topic or group takes a few hundred bytes.
//
// # Bounds
//
//	what                  bound                at the bound
//	rows of topics        maxTopicBytes        the topics with the least throughput lose their past
//	rows of groups        maxGroupBytes        the groups with the least lag and consumption lose their past
//	topics, and groups    half of those bytes  those that have left the node go; further ones are not recorded
//
// Whatever was dropped reads as NaN, never as 0. The node's own series are never dropped.
//
// Prometheus's TSDB is not used, because it needs a directory and has no bound on its memory.
//
// Only actors/console/history imports this package. It is not part of the supported API.
package store
