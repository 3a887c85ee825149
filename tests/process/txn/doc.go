// Package txn tests transactions on clusters of real server processes. Meanwhile coordinators and partition
// leaders are killed and producers fenced.
//
// Writers commit and abort transactions over several partitions, readers of committed records follow them,
// and everything that clients did and saw is recorded as a history, in which package history looks for
// anomalies. A chain copies records from one topic to another in transactions that commit the offsets with
// the output: the output must equal the input, each record once, in order per partition. In the end no
// transaction may be left open.
//
// The writers and readers also run while everything else breaks: processes are killed and frozen, clocks
// jump, links are cut, slow and lossy, and disks fill, hang and get slow. Faults of links and disks need
// root.
//
// The same chain exists for other clients, and there is an application of Kafka Streams that counts words.
// They are programs in the folder that CHRONIK_TXN_PROGRAMS names, without which their tests are skipped;
// `make interop` builds them from tests/interop:
//
//	chain-java, chain-librdkafka   BOOTSTRAP PROTOCOL GROUP TRANSACTIONAL_ID SOURCE SINK
//	count-words, count-in-group    BOOTSTRAP APPLICATION STATE_FOLDER INPUT OUTPUT
//
// A program works until its standard input ends. The README.md there describes its output.
//
// The tests run side by side and cause a fixed number of faults: 30 kills each for the history and the chain,
// 16 rounds of faults of every kind, and 20 kills under each program. Clients are paced, and run at full
// speed just before each fault. With CHRONIK_SOAK=30m each test goes on for at least that long.
//
// This package is not part of the supported API.
package txn
