// Package search scans the partitions that this node leads for a console user. The filter runs where the
// records are, so only matching records cross the network.
//
//	actor     search-<n>
//	parent    console
//	children  none
//	owns      one step of a search, and the connection that it reads through
//	on panic  stopped; the caller gets an error and repeats the step
//	loses     the step: what it has found is found again
//	mailbox   one by one
//	blocks    never
//	receives  stepped
//	sends     Found to the caller
//
// # Steps
//
// The caller keeps the offset ranges that remain (Part). Each Query makes a node scan some of them for a
// short time, and Found returns the matches and the ranges that still remain. A search therefore follows
// leader changes and survives restarts, and there is nothing to cancel when the caller stops sending queries.
//
// # ACLs and quotas
//
// A step sends ordinary Fetch requests over a connection that package console opens for the user, so the
// user's ACLs and quotas apply.
//
// # Schemas
//
// With a Decoder, the filter also sees the JSON form of keys and values that name a schema (decode.go). Found
// tells the caller whether the node has decoded at all, and names a record that it could not decode. In both
// cases the search may have missed matches.
//
// # Expressions
//
// Query.Where and Query.Columns are evaluated by package jq (evaluate.go), with a budget for each record. A
// record for which the condition fails is no hit, and is counted. Such a step may end within a batch.
//
// # CPU throttling
//
// A step works for 100 µs and then pauses nineteen times as long, even within a batch or a response
// (pace.go). It thus uses at most 5 % of a CPU, and never holds one for long. The limit is 20 % while the
// node is nearly idle, and during the first pass over the ranges, for which a user waits. Package console
// limits the number of concurrent steps.
//
//	what                           bound        what happens there
//	time of a step                 stepTime     it ends; the caller goes on from there
//	the same before all parts      firstTime    the same; what is found is not the newest of all then
//	have been looked at once
//	bytes of what is found         maxKept      the same
//	bytes of a key or a value      Query.Cut    only the beginning comes, with the size of the whole
//	jq expressions for a record    recordLimits the record is counted as not evaluated
//	memory for a batch             one record   see batches.go; protocol/batch bounds what it decompresses to
//
// # Backwards
//
// Fetch reads only forwards. To find the newest records first, a step reads a window before the end, then the
// window before that, and adapts the width to the record sizes that it has seen. A response begins with a
// whole batch, and the window is extended to include it, so that no batch is decoded twice.
//
// The package does not locate leaders. The console, its pages and chronik-server read import it.
//
// This package is not part of the supported API.
package search
