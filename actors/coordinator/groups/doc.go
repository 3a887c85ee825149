// Package groups manages the group coordinators of a node. It runs one coordinator for each partition of
// __consumer_offsets that this node leads, and routes each request to the coordinator of its group. The group
// protocols are in the packages classic, consumer (KIP-848), share (KIP-932) and streams (KIP-1071).
//
//	actor     groups
//	parent    broker
//	children  coordinator-<partition>, expressions
//	owns      the set of running coordinators
//	on panic  stopped with its children; the broker builds a new one, whose coordinators read the log
//	loses     running rebalances; waiting requests are answered NOT_COORDINATOR
//	mailbox   one by one
//	blocks    never
//	receives  groupactor.Ask, metadata.ImageChanged, partition.Woken; coordinatorkit.List, coordinatorkit.Look,
//	          respawnExpressions
//	sends     groupactor.Ask, groupactor.Forget, groupactor.EndSessions (coordinators);
//	          coordinatorkit.Answered, coordinatorkit.Listed
//	          (callers); partition.Wait (partitions); metadata.Subscribe
//
// Package coordinatorkit explains how coordinators follow the leadership of partitions.
//
// # What it does not do
//
// The manager does not create the internal topic (package api does that on FindCoordinator), and holds no
// state of a group. Imported by actors/broker and the request packages.
//
// This package is not part of the supported API.
package groups
