// Package transactions manages the transaction coordinators of a node. It runs one coordinator for each
// partition of __transaction_state that this node leads, and routes each request to the coordinator of its
// transactional id.
//
//	actor     transactions
//	parent    broker
//	children  coordinator-<partition>
//	owns      the set of running coordinators
//	on panic  stopped with its children; the broker builds a new one, whose coordinators read the log
//	loses     open requests, which are answered NOT_COORDINATOR
//	mailbox   one by one
//	blocks    never
//	receives  coordinator.Ask, metadata.ImageChanged, partition.Woken; coordinatorkit.List,
//	          coordinatorkit.Look
//	sends     coordinator.Ask (coordinators); coordinatorkit.Answered, coordinatorkit.Listed (callers);
//	          partition.Wait (partitions); metadata.Subscribe
//
// Package coordinatorkit explains how coordinators follow the leadership of partitions.
//
// # What it does not do
//
// The manager does not create the internal topic (package api does that on FindCoordinator), and holds no
// state of a transaction. Imported by actors/broker and the request packages.
//
// This package is not part of the supported API.
package transactions
