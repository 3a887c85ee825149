// Package answers compares this broker's responses with the recorded responses of Apache Kafka 4.4.0 to the
// same requests. README.md explains how to add a case.
//
//	file                contains
//	cases/*.txt         requests, each followed by Kafka's response
//	script_test.go      reads and writes these files
//	values_test.go      the values in a request: in Go's notation, read by Go's parser
//	frames_test.go      requests as bytes, whole or broken on purpose
//	records_test.go     record batches, valid or not
//	player_test.go      sends the requests of a file, in order, and stores values for later requests
//	answer_test.go      renders a response as text, masking the fields that vary between runs
//	compare_test.go     differences, including intended ones
//	mismatches_test.go  tests that differences and marks are reported
//	chronik_test.go     nodes in this process, in virtual time, so that no wait takes real time
//	rulesets_test.go    generates ACLs and requests for permissions
//	decisions_test.go   compares the decisions about them with those in testdata
//	kafka_test.go       the real Kafka, for -record
//
// Human-readable error messages are not compared.
//
// This package is not part of the supported API.
package answers
