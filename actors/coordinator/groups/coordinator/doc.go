// Package coordinator implements the group coordinator for one partition of __consumer_offsets that this node
// leads. It hosts one actor for each classic, consumer, share or streams group of the partition that is not
// idle.
//
//	actor     coordinator-<partition>
//	parent    groups
//	children  consumers-<group>.<n>
//	owns      the group actors and idle groups; the writes of all groups to the partition; their wake-ups
//	on panic  stopped with its groups; the manager builds a new one, which reads the log
//	loses     running rebalances; waiting requests are answered NOT_COORDINATOR
//	mailbox   batched: the writes of all groups in one turn become one record batch
//	blocks    on disk while it reads the log, about a megabyte at a time
//	receives  groupactor.Ask, groupactor.Write, groupactor.WakeAt, groupactor.Vacant, groupactor.Forget,
//	          groupactor.EndSessions, which it passes on to the groups,
//	          groupactor.Retired, List, group.Proposed, partition.Woken, coordinatorkit.Overdue, tick,
//	          cleanup, sweep, ReadOn, followOn, heal
//	sends     groupactor.Ask, groupactor.Tick, groupactor.Expire, groupactor.Forget, groupactor.Written,
//	          groupactor.EndTransaction, groupactor.Retire (groups); group.Propose (the Raft group);
//	          partition.Wait (the partition); coordinatorkit.Answered, Listed (callers)
//
// # Loading
//
// The coordinator starts when the partition's Raft group accepts proposals, so everything that was ever
// committed is in the log. A predecessor that failed in the same term may have left writes behind, so the
// Raft group first confirms that these are decided. Then the coordinator reads the log from start to end,
// keeps the newest value of each key, and creates an actor for each group that is not idle. Meanwhile
// requests are answered COORDINATOR_LOAD_IN_PROGRESS.
//
// A single group that fails is read again in the same way, so that its successor knows everything that its
// clients were told.
//
// # Idle groups
//
// A group without members is kept as data, and gets an actor again at its next request. Nothing is written
// for that, and only its history is lost. idle_groups.go says when an actor retires.
//
// # Transactions
//
// What a group writes in a transaction becomes a batch of its own, with the producer's id and epoch. The
// marker that ends the transaction comes from the transaction coordinator through the partition's Raft group,
// and not through this actor. So while there are open transactions, this actor follows the log as it grows,
// from where the first of them began, and tells the groups of every marker that it finds. That way neither a
// request that is lost between two actors nor a failure in between can leave offsets pending, and the log
// alone decides the order.
//
//	event                                         handling
//	a marker; its producer has no pending write   the affected groups are notified
//	a marker; its producer has a pending write    the scan pauses, since the write may precede the marker
//	that write is committed                       earlier markers are delivered first, then the write's result
//	an offset fetch passes its leadership check   all committed markers are delivered first
//
// # Reading offsets
//
// Offsets are read from memory, but only after a leadership check. A node that was frozen or cut off may
// believe that it still leads while another one has led since and accepted newer offsets; a client that got
// the older ones would read records twice, or all of them if the group seems to have none. So the coordinator
// first asks the partition's Raft group, which confirms with a quorum that this node still leads. Only one
// check is in flight at a time; requests that arrive meanwhile share the next one.
//
// A heartbeat needs a check that began at most heartbeatLease ago. Otherwise a node that wakes up would renew
// the session of a member whom the new coordinator is about to give up, and two members would own a
// partition.
//
// # A write whose outcome is not known
//
// The outcome of a write is unknown when leadership was lost before a write was committed, and a later leader
// may yet commit it, or when the Raft group has not replied in time. The state in memory can no longer be
// trusted: the writers are answered NOT_COORDINATOR and the coordinator stops. If this node still leads the
// partition, or leads it again, a new coordinator reads the log.
//
// # Bounds
//
//	what                     bound                    what happens there
//	name of a group          32,767 bytes, as keys    INVALID_GROUP_ID
//	new groups               Settings.Account         GROUP_MAX_SIZE_REACHED, or INVALID_COMMIT_OFFSET_SIZE
//	records of one write     max.message.bytes        MESSAGE_TOO_LARGE to the group
//	records of one batch     writeBytes               further ones go into the next batch
//	bytes read in one turn   coordinatorkit.ReadBytes the next turn goes on
//
// The coordinator knows nothing of a group but its name and its summary. Imported by
// actors/coordinator/groups and the request packages.
//
// This package is not part of the supported API.
package coordinator
