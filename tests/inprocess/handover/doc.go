// Package handover checks what clients are told when leaders and coordinators move, and when requests arrive
// over connections that a client has left. The tests send single requests in virtual time, in the way that
// librdkafka and kafka-go do. Nothing imports this package.
//
// This package is not part of the supported API.
package handover
