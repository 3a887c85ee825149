// Package history records what clients of transactions did and saw, and finds anomalies in it.
//
// Every value is written once and names its writer, so that a reader knows the transaction of a record and
// its position in it. These are the anomalies, with the names that they have elsewhere:
//
//	Anomaly        what                                            known as
//	LostWrite      a committed record is not there                 Jepsen's Kafka workload: lost-write
//	AbortedRead    a record of an aborted transaction was read     Adya: G1a, aborted read
//	Torn           some records of a transaction are there and     Adya: atomicity of PL-2 and above; fractured
//	               others are not                                  read (RAMP transactions)
//	Duplicate      a value is at two offsets                       Jepsen: duplicate
//	Reordered      values of one writer are in another order       Jepsen: int-nonmonotonic-send, ww cycle (G0)
//	               than it wrote them
//	Inconsistent   two readers saw two values at one offset        Jepsen: inconsistent-offsets
//	Skipped        a reader skipped a committed record             Jepsen: poll-skip
//	Backward       a reader went back without being told to        Jepsen: nonmonotonic-poll
//	Phantom        a value that nobody wrote there                 Adya: no version has such a writer
//
// A transaction whose outcome is unknown, since its client lost the response, may be there or not, but only
// as a whole.
//
// A chain is checked by its output: the writer of a record in the sink is the partition of the source, and
// what it wrote is the content of the source. So skipped input is a LostWrite, and input that was processed
// twice a Duplicate.
//
// The model is that of Adya's thesis (Weak Consistency, 1999), as Jepsen's Elle and its workload for Kafka
// apply it to logs. Package logcheck has the rules that hold without transactions too. The package is pure
// and knows neither clients nor clocks.
//
// This package is not part of the supported API.
package history
