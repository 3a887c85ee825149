// Package watchlist tells a reader which of many sources have changed, at a cost that follows the changes and
// not the number of sources. A fetch session watches its idle partitions with it.
//
// A change is in the List when Source.Changed returns. So a client that has seen the acknowledgement of a
// write finds the partition in its next fetch, which a message between actors could not promise.
//
// This package is not part of the supported API.
package watchlist
