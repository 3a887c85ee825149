// Command restarts hosts the clients of one Go library for tests/interop/restarts, whose doc.go describes
// their roles, their commands and their events.
//
//	restarts franz|sarama|kafkago BOOTSTRAP
//
// This package is not part of the supported API.
package main
