// Package sticky implements the sticky task assignor of streams groups (KIP-1071). It is pure, and its result
// does not depend on the order of the members.
//
// A member is a stream thread, and the threads of one process share its local state. Each task is active on
// one member, and the numbers of active tasks per member differ by at most one. As few tasks as possible
// move, preferably to a process that already has their state.
//
// Standby tasks replicate the state of stateful tasks. A process never has a task twice, so there may be
// fewer standbys than configured. A standby stays where it is unless its member has two more tasks than a
// member that could take it. Rack awareness takes precedence: the replicas of a task go to processes with
// different client tags, such as different zones.
//
//	file          holds
//	sticky.go     the input, and the working state of an assignment
//	active.go     active tasks
//	standby.go    standby tasks
//
// The package knows nothing of epochs, warm-up tasks and topics. Imported by
// actors/coordinator/groups/streams.
//
// This package is not part of the supported API.
package sticky
