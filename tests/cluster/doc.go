// Package cluster tests clusters of real server processes. It checks that they form and fail over, and that
// no acknowledged record is lost when nodes are killed, frozen, cut off or wiped.
//
// The tests run in two ways, with the same checks on data and behaviour:
//
//	                      ordinary run                      measurement (CHRONIK_CLUSTER=full)
//	tests                 side by side, light load          one at a time, long
//	times and rates       logged                            fail the test when they miss their bound
//	unwanted election     the trial is repeated             fails the test
//	warnings              those of a slow machine pass      only those that the test expects pass
//
// No verdict of an ordinary run depends on the machine's speed: every wait ends on a condition, with
// lab.Patience as the deadline against hangs. measure.sh makes a measurement and prints its table. The
// benchmarks print one failover time and the processor use of one idle cluster, without a verdict.
//
// The tests with a broken network or disk need root, for network namespaces and loop devices, and are skipped
// without it. The tests with a librdkafka client need kcat or confluent-kafka for Python (CHRONIK_PYTHON
// names the interpreter) and say so when it is missing.
package cluster
