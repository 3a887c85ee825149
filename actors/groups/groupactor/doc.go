// Package groupactor is one consumer group with its offsets.
//
//	actor     consumers-<group>.<n>
//	parent    coordinator-<partition>
//	children  none
//	owns      the members and offsets of one group, the requests that wait for them
//	on panic  stopped; the coordinator reads the group again from the log and builds a new one
//	loses     a running rebalance and member ids without a join: members join again. Nothing that was answered
//	mailbox   one by one
//	blocks    never
//	receives  Ask, ReadOffsets, Tick, Expire, Forget, Written, EndTransaction, expressions.Matched, follow,
//	          interbroker.Answered, askAgain
//	sends     coordinatorkit.Answered and OffsetsRead to askers; Write, WakeAt, Vacant to the coordinator;
//	          expressions.Follow, expressions.Leave; interbroker.Ask
//
// Everything that has to survive the actor goes through the log first: the content of a Write changes memory
// when it is committed, and requests are answered after that. Package classic has the classic protocol.
//
// # Requests
//
//	body of Ask                                 result of coordinatorkit.Answered
//	*kmsg.JoinGroupRequest, SyncGroup,          their responses
//	Heartbeat, LeaveGroup
//	Commit                                      []protocol.Code, one for each item; Code refuses all
//	Fetch                                       []Fetched
//	DeleteOffsets                               []protocol.Code, one for each place; Code refuses all
//	Delete                                      none, Code alone
//	Describe                                    kmsg.DescribeGroupsResponseGroup
//	*kmsg.ConsumerGroupHeartbeatRequest         its response
//	DescribeConsumers                           kmsg.ConsumerGroupDescribeResponseGroup
//	*kmsg.ShareGroupHeartbeatRequest            its response
//	share.Describe                              kmsg.ShareGroupDescribeResponseGroup
//	share.Partitions                            records.Partitions
//	share.AlterOffsets, share.DeleteOffsets     share.Outcomes; Code refuses all
//	*kmsg.StreamsGroupHeartbeatRequest          *streams.Answer
//	streams.Describe                            kmsg.StreamsGroupDescribeResponseGroup
//	one that is for groups of another type      OtherType
//
// # Groups of the newer protocol
//
// There are several types of them, each with a package of its own; types.go says how one is added. Requests
// to such a group are handled in batches: the records of a batch go to the log together, its answers leave
// when they are committed, and requests that arrive meanwhile wait. If the records are not committed, the
// group is as it was before the batch.
//
// Package consumer has consumer groups. Their first heartbeat converts a group that is empty or whose classic
// members can be taken over. A JoinGroup to a group without members, or the last member of the newer protocol
// leaving, converts it back to a classic group. Writes that a classic group had open when it was converted
// are still answered.
//
// Package share has share groups. The leaders of partitions keep their state: this actor asks them to begin
// it and to drop it, in Kafka's own requests. A request of an administrator that needs this is answered when
// they have done so, and other requests to the group wait meanwhile.
//
// # Regular expressions
//
// This actor does not look up what an expression matches, since that takes a moment for each topic of the
// cluster; it follows the expressions of its members with package expressions. A heartbeat with a new
// expression waits until its topics are known, and no other request does. When they change, the next epoch
// begins without a heartbeat.
//
// # Transactions
//
// Offsets committed in a transaction are pending from the moment when they are in the log until the
// transaction's marker is. Meanwhile a Fetch of stable offsets is refused for their partitions, and other
// reads do not see them. The marker makes them valid or drops them. Offsets that are removed, with or without
// their group, are removed from transactions too. Neither an offset that a transaction is about to change nor
// its group expires.
//
// # The end of a group
//
//	deleted, or expired   tombstones ─ committed ─> Dead, Vacant
//	never stored          it has no members and nothing in the log: Vacant
//
// A Vacant message says how many messages the group has handled. The coordinator removes the group only if it
// has sent no more than that, so that no request is lost between the two.
//
// It does not know which partition its records go to or which node it is on. It publishes a Summary for lists
// of groups. Imported by actors/groups/coordinator, actors/groups, actors/exporter and the request packages.
package groupactor
