// Package membership holds what consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups have in
// common. Each of them embeds a Group, which keeps its members, their target assignments and their deadlines,
// and queues its log records. How a target is computed, and how a member is reconciled with it, is up to the
// group type. Classic groups share only the causes of rebalances.
//
// # Rollback
//
// A call changes a group at once, before its records are committed. Settle then either confirms all changes
// since the last Settle or rolls them back. Maps are kept in a Table, which saves the entries that change, so
// that a join does not copy a group of thousands of members. All other stored state is a small struct of
// immutable values, which SettleValue copies. Deadlines and the reports of members are not rolled back.
//
//	file          holds
//	group.go      the group, and the changes of its members and their records
//	member.go     the fields and comparisons that all members have
//	admit.go      validation of ids and epochs; static members; members that leave
//	deadlines.go  session and rebalance timeouts
//	undo.go       Table and SettleValue
//	epoch.go      reconciliation states and special epochs; validation of offset commits and fetches
//	causes.go     the causes of rebalances
//
// The package is pure. Imported by the packages of the group types and by groupactor.
//
// This package is not part of the supported API.
package membership
