// Package resync lets a long-lived actor recover from a lost message. The actor gets a periodic Tick, at
// which it compares what it has been told with what its senders have published. Timers and Links do that for
// the actor's own timers and for the events of links. Inbox keeps events that are sent only once.
//
// A delayed message is not taken for a lost one: the next period begins when a Tick is handled, so every
// message that was sent before one Tick is handled before the next.
//
// It is imported by the broker, the Raft host and the owners of Raft groups.
//
// This package is not part of the supported API.
package resync
