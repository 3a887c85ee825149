// Package coordinatorkit holds the code that the group and transaction coordinators share. It runs one
// coordinator actor for each partition of an internal topic that this node leads, and maps a key (a group id
// or transactional id) to its coordinator. The parent of the coordinators, the actor groups or transactions,
// is called the manager.
//
// # Following leadership
//
// A coordinator lives for one leader epoch: from the moment when the partition's Raft group accepts proposals
// until the leadership changes. The replicas wake the manager when that happens. A replica may appear only
// after the image was published, so the manager also checks once a second, and whenever a request comes for a
// partition without a coordinator.
//
//	replica on this node        coordinator        action
//	leads and is ready          none               spawn one
//	leads in a new epoch        of the old epoch   stop it, then spawn a new one
//	does not lead, or is gone   any                stop it
//	leads and is ready          failed or gave up  spawn a new one after a backoff
//
// A Set is not an actor. The manager owns it and forwards these messages to it: partition.Woken, Look,
// List and kit.Terminated. Proposals tracks a coordinator's uncommitted writes
// and their timeout. Answered is the reply of either kind of coordinator. Loaded records which coordinators
// have loaded their log, and Load how far one of them has got.
//
// This package is not part of the supported API.
package coordinatorkit
