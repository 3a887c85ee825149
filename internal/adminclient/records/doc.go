// Package records has the admin operation that produces records, and the JSON and CSV formats in which
// records are printed and accepted. A record passes these steps:
//
//	input.go       splits the input into lines
//	json_input.go  turns them into records, as csv_input.go does
//	correction.go  encodes a decoded key or value that was edited
//	prepare.go     applies the options, and refuses what the topic would change or drop
//	placement.go   keeps the records of a key in one partition
//	tombstones.go  sends a tombstone to each place that has its key
//	producer.go    sends the records and counts the acknowledgements
//	large.go       compresses those that do not fit otherwise
//
// The command line and the console import the package.
//
// This package is not part of the supported API.
package records
