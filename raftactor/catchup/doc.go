// Package catchup is the receiving side of a Raft snapshot transfer. A follower spawns this actor when the
// leader no longer has the entries that the follower lacks. The actor streams the snapshot in chunks from the
// leader's node into the local state machine, and lives for one transfer. group/snapshot_transfer.go
// describes the whole protocol.
//
// The actor does not know what a snapshot contains (applier.Snapshotter does), and it does not retry. After a
// failure the leader sends MsgSnap again, and a new transfer resumes from what the state machine has by then.
// The same actor fetches the new copy of a damaged replica (group/recopy.go).
//
//	Name      catchup
//	Parent    group-<name>
//	Children  none
//	Owns      the stream from the other replica
//	On panic  the group's core and applier are restarted
//	Loses     nothing: what the machine has taken stays with it
//	Mailbox   one by one
//	Blocks    never; its reader does, on the network
//	Receives  Admitted (host), applier.Held, applier.Taken, applier.Finished (applier), arrived, ended
//	          (reader), Done (a refused Enter), refusalEnded (itself)
//	Sends     Enter, Leave (host), applier.Have, applier.Take, applier.Finish (applier), janitor.Copied
//	          (janitor), Done (parent)
//
// # Steps
//
//	waiting     in the AdmissionQueue, which limits the node's concurrent transfers
//	asking      the state machine reports what it already has
//	refused     the state machine cannot receive now; the actor leaves the queue, and fails after a delay
//	fetching    chunks arrive; at most four are on their way to the state machine
//	finishing   the state machine makes the snapshot durable
//	done        the parent gets Done, and stops this actor
//
// # Format of the stream
//
// The first chunk is a header that this package defines. The state machine defines all others.
//
//	| version 1 | index u64 | term u64 | membership ... |    big endian
//
// This package is not part of the supported API.
package catchup
