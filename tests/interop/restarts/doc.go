// Package restarts restarts the nodes of a cluster, in order and by SIGKILL, while clients of five libraries
// keep running and others start. No client may fail, hang or log garbage, and no record may be lost.
//
// It needs Java, Maven and Python, so it runs only when CHRONIK_PYTHON names an interpreter that has
// confluent-kafka, and CHRONIK_CLASSPATH has the host in Java. run.sh installs both, and is what make
// restarts runs:
//
//	tests/interop/restarts/run.sh -restarts 4 -seed 7 -libraries librdkafka,sarama
//
// The seed chooses the nodes, the racks and the moments. A test that fails keeps the logs of all clients.
//
// # The clients
//
// Each library has one process, its host, which gets the bootstrap addresses as its last argument. The hosts
// are in testdata and in ../go/restarts. They read these commands, with "-" for an unused argument:
//
//	ROLE NAME PROTOCOL RACK SOURCE SINK    starts a client; NAME is also its group and its transactional id
//	stop NAME                              lets the client finish its work and close
//
// A producer writes NAME/0, NAME/1 and so on to the partitions of SINK in turn. A consumer reads SOURCE from
// the start, with read_committed. A processor does so too, and writes each VALUE to the same partition of
// SINK as NAME/TRANSACTION/VALUE. It commits its offsets in the transaction, and aborts every tenth one.
//
// A client retries and aborts where its library asks for that, but never replaces an object of the library.
// Timeouts that would fail a call are longer than the deadline of the test. The libraries log to the standard
// error, and the clients print these events:
//
//	acked NAME PARTITION OFFSET VALUE
//	read NAME PARTITION OFFSET VALUE
//	committed NAME TRANSACTION    with the records that were read since the transaction before
//	aborted NAME TRANSACTION
//	closed NAME
//	failed NAME TEXT              an error that would stop an application, or lose it a record
//
// # The workers
//
// A second test kills a worker of a work queue, the queue's leader and all nodes, with the share consumers of
// Java, librdkafka and franz-go in turn:
//
//	tests/interop/restarts/run.sh -run Queue -libraries java
//
// Each worker is a process, from testdata or ../go/worker, whose only settings are its group and explicit
// acknowledgement. The test takes all decisions and notes all times. For each poll that has jobs, a worker
// prints these lines:
//
//	job COUNT OFFSET TIMESTAMP KEY HEADERS VALUE    for each job; HEADERS is NAME=VALUE,NAME=VALUE
//	polled                                          it then reads a line with one verdict for each job
//	committed true|false                            whether the broker has confirmed all verdicts
//
// A verdict is accept, release or reject. Package tests/harness/queuemodel judges the outcome.
//
// This package is not part of the supported API.
package restarts
