// Package ledger compares the records that were sent with those that have arrived. It has the assertions of
// package chroniktest and of the command chaos, and the wait that comes before them. It reads no records
// itself.
//
// This package is not part of the supported API.
package ledger
