// Package events describes what a cluster does by itself, and what goes wrong in it. kinds.go is the one
// table of the kinds of events and problems, from which the manual is generated.
//
// An actor passes an Event to kit.Context.Publish, and other code calls Recorder.Record. Neither waits for
// anything but a short lock. The Recorder merges the events that belong together, such as the elections of
// one failover, and actors/ops/eventlog logs, stores and reads them.
//
// Names of topics, groups and transactional ids stand in their own fields and never in a text, so that a
// reader's ACLs can hide them. The texts of problems are the exception: they are those of the status.
//
// The package has no actor and touches no file. Every package of actors may import it. It is not part of the
// supported API.
package events
