// Package share handles the Kafka requests for the membership, offsets and durable state of share groups
// (KIP-932). ShareFetch and ShareAcknowledge are handled by actors/request/share.
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package share
