// Package validation checks produced records against the schemas of the registry, in two stages.
//
// A FastPath looks at schema IDs during the pass that checks every batch anyway. It never waits and never
// refuses. It accepts the usual batch, whose IDs this node already knows under the topic's subject.
//
// A Validator decides about every other batch, outside any actor. It decodes payloads, derives subjects from
// record names, and syncs the registry before it refuses an ID, which may just have been registered on
// another node.
//
// The package keeps no state between requests. It is imported by actors/request/produce, which keeps the
// batches of a connection in order meanwhile.
//
// This package is not part of the supported API.
package validation
