// Command chaos has the programs in Go that tests/interop/chaos runs under faults. Its argument selects one:
//
//	sarama, kafka-go   copy orders to invoices, at least once
//	ignore-errors      confirms sign-ups that the broker has refused
//	keep-state         sums amounts, and keeps its totals across rebalances
//	check-totals       fails unless those totals are right
package main
