// Package records reads and writes the records of topics.
//
// # Reading
//
// A read has a range in each partition that is fixed when it starts: from where the person said to the end
// that holds then. It fetches the ranges itself (partition.go, stream.go) instead of using franz-go's
// consumer, because only who sees every answer knows the position behind transaction markers and compacted
// records, and with it the end. One goroutine for each partition is a few chunks ahead; merge.go brings the
// records in order of time, without changing the order within a partition. Memory is bounded by the size of
// the chunks.
//
// What comes later (--follow) and what a group shares out (--group) is the consumer's work: follow.go and
// member.go.
//
// # Writing
//
// input.go cuts the input into records, producer.go sends them and counts what the cluster has acknowledged.
// json.go holds the format that connects both: what read --json prints, write --json takes.
//
// Imported by cmd.
package records
