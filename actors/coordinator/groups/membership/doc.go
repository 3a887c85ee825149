// Package membership holds what the members of consumer (KIP-848), share (KIP-932) and streams (KIP-1071)
// groups have in common: reconciliation states, special epochs, deadlines, errors and queued records.
// Packages consumer and streams document the state transitions. Classic groups share only the causes of
// rebalances.
//
// The package is pure. Imported by the packages of the group types and by groupactor.
//
// This package is not part of the supported API.
package membership
