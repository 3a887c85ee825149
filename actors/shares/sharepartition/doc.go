// Package sharepartition hands out the records of one partition to the workers of one share group (KIP-932).
//
//	actor     share-<group>-<partition>
//	parent    shares
//	children  none
//	owns      which worker has which records in hand, and until when
//	on panic  stopped; the next request builds a new one, which reads what is durable
//	loses     who has which records: they are available again, with the deliveries that were written
//	mailbox   batched: all acknowledgements of a turn are one proposal to the partition's group
//	blocks    on disk, when a cold read looks up an index
//	receives  Acquire, Acknowledge, Pass, Leave, Reload, group.Proposed, partition.Woken, letters.Delivered,
//	          recalled, expired, idle
//	sends     Acquired, Acknowledged, Ready (share sessions); group.Propose and partition.Wait (the partition);
//	          letters.Send
//
//	state     event                                       next
//	reading   the state of the group is there             serving
//	serving   another leader, another state epoch,        stopped: whoever waits asks again, elsewhere
//	          Reload
//	serving   nobody waits and holds anything, minutes    stopped: an idle share group costs nothing
//
// An acquisition is answered at once, from the leader's memory; everything else is proposed and answered when
// it is durable on a majority. Several proposals may be under way. One that is refused is undone: the records
// are their holder's again.
//
// # Who is next
//
// A session that finds nothing is noted. When there are records again it gets Ready, and answers with
// Acquire, or with Pass if its client does not wait any more. Then the next one in line is called. So a
// single record wakes a single worker, and a worker that has nothing to do costs no message.
//
// It knows no connection and no request of Kafka's. Imported by actors/shares and actors/request/share.
package sharepartition
