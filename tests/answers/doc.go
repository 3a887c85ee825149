// Package answers compares the answers of this broker with recorded answers of Apache Kafka 4.4.0 to the same
// requests. It has only tests; nothing imports it. README.md explains how to add a case, which takes one
// line.
//
//	file              contains
//	cases/*.txt       requests, each followed by Kafka's answer
//	script_test.go    reads and writes these files
//	values_test.go    the values in a request: in Go's notation, read by Go's parser
//	frames_test.go    requests as bytes, whole or broken on purpose
//	records_test.go   record batches, valid or not
//	player_test.go    sends the requests of a file, in order, and keeps what later ones need
//	answer_test.go    an answer as lines of text, without what changes from run to run
//	compare_test.go   differences, including intended ones
//	judge_test.go     tests that differences and marks are reported
//	chronik_test.go   nodes in this process, in virtual time, so that no wait takes real time
//	rulesets_test.go  generates ACLs and requests for permissions
//	decisions_test.go compares the decisions about them with those in testdata
//	kafka_test.go     the real Kafka, for -record
//
// It does not compare wording: error messages for people are left out.
package answers
