// Package topics handles the Kafka requests that describe, create, extend and delete topics, look up offsets,
// delete records, and read or alter configs. It also applies the controller mutation quota (KIP-599).
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package topics
