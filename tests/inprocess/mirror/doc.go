// Package mirror tests standby clusters as an operator uses them: with the command mirror and with Kafka
// clients, against several clusters that share a network in memory and run in virtual time.
//
// This package is not part of the supported API.
package mirror
