// Package txn handles the Kafka requests for producer ids and transactions (KIP-98, KIP-890). Most handlers
// authorize a request and forward it to the transaction coordinator in actors/coordinator/transactions, or to
// the leaders of partitions.
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package txn
