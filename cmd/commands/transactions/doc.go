// Package transactions implements chronik-server transaction. It has only the flags; the operations are in
// internal/adminclient/transactions.
//
// This package is not part of the supported API.
package transactions
