// Package cluster tests clusters of real server processes. It checks bootstrap and failover, and that no
// acknowledged record is lost when nodes are killed, frozen, partitioned from the network or wiped.
//
// The tests run in two ways, with the same checks on data and behaviour:
//
//	                      ordinary run                      measurement (CHRONIK_CLUSTER=full)
//	tests                 in parallel, light load           one at a time, long
//	times and rates       logged                            fail the test when they miss their bound
//	unwanted election     the trial is repeated             fails the test
//	warnings              those of a slow machine pass      only those that the test expects pass
//
// The result of an ordinary run does not depend on the machine's speed: every wait ends on a condition, and
// the timeout lab.Patience only detects hangs. measure.sh runs a measurement and prints its table. The
// benchmarks print one failover time and the CPU usage of an idle cluster, and enforce no bound.
//
// The tests with a broken network or disk need root, for network namespaces and loop devices, and are skipped
// without it. The tests with a librdkafka client need kcat or confluent-kafka for Python (CHRONIK_PYTHON
// names the interpreter) and say so when it is missing.
//
// This package is not part of the supported API.
package cluster
