// Package records implements chronik-server read, write and copy. The work of write is done in
// internal/adminclient/records, and copy.go connects a read to it.
//
// A read covers an offset range of each partition, fixed when the command starts. It sends its own Fetch
// requests (partition.go, stream.go) and does not use franz-go's consumer, because only the raw responses
// reveal the position after transaction markers and compacted records, and thus when a range has ended. One
// goroutine for each partition reads a few chunks ahead, which bounds the memory. merge.go orders the records
// by timestamp without changing the order within a partition.
//
// With --follow (follow.go) and --group (member.go), the command does use franz-go's consumer.
//
// closed_output.go lets a member leave its group when its pipe closes.
//
// held_back.go names the open transactions behind which a read stops.
//
// decode.go and encode.go connect both commands to a schema registry. fields.go applies jq expressions.
//
// This package is not part of the supported API.
package records
