// Package groups runs the consumer group of one client while members join, leave and crash. Meanwhile records
// are produced, and the deliveries of each record are checked against the committed offsets:
//
//	ledger   what the members report, and the rules that it must obey
//	hosts    the processes in which the members run
//	pacer    produces, and knows how many records each partition holds
//	run      the order of events
//	lag      the consumer lag that the tools must report
//
// The members are programs in other languages; the README two folders up has the messages that they exchange.
// The package does not depend on a client. main imports it.
//
// This package is not part of the supported API.
package groups
