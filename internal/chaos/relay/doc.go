// Package relay is a TCP proxy on loopback, through which a test cuts and delays the connections of real
// processes without any privileges. A delay does not limit the rate, because no TCP window spans it.
//
// A relay with a Tap passes whole Kafka frames, and shows each one to the Tap first. This package is not part
// of the supported API.
package relay
