// Package groups handles the Kafka requests for classic groups, consumer groups (KIP-848), Streams groups
// (KIP-1071) and committed offsets. The handlers authorize a request and forward it to the group coordinator
// in actors/coordinator/groups, which keeps all state. FindCoordinator is here too, for every type of key.
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package groups
