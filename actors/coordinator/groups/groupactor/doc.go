// Package groupactor implements the actor of one group, with its members and committed offsets. The group is
// a classic, consumer, share or streams group.
//
//	actor     consumers-<group>.<n>
//	parent    coordinator-<partition>
//	children  none
//	owns      the members and offsets of one group, the requests that wait for them
//	on panic  stopped; the coordinator reads the group again from the log and builds a new one
//	loses     a running rebalance and member ids without a join: members join again. Nothing that was answered
//	mailbox   one by one
//	blocks    never
//	receives  Ask, ReadOffsets, Tick, Expire, Forget, EndSessions, Written, EndTransaction, Retire,
//	          expressions.Matched, follow, interbroker.Answered, askAgain
//	sends     coordinatorkit.Answered and OffsetsRead to callers; Write, WakeAt, Vacant, Retired to the
//	          coordinator; expressions.Follow, expressions.Leave; interbroker.Ask
//
// Everything that has to survive the actor goes through the log first: the content of a Write changes memory
// when it is committed, and requests are answered after that. Package classic has the classic protocol.
//
// # Requests
//
//	body of Ask                                 result of coordinatorkit.Answered
//	*kmsg.JoinGroupRequest, SyncGroup,          their responses
//	Heartbeat, LeaveGroup
//	Commit                                      []protocol.Code, one for each item; Code fails all
//	Fetch                                       []Fetched
//	DeleteOffsets                               []protocol.Code, one for each partition; Code fails all
//	Delete                                      none, Code alone
//	Describe                                    kmsg.DescribeGroupsResponseGroup
//	DescribeHistory                             *evidence.History
//	*kmsg.ConsumerGroupHeartbeatRequest         its response
//	DescribeConsumers                           kmsg.ConsumerGroupDescribeResponseGroup
//	*kmsg.ShareGroupHeartbeatRequest            its response
//	share.Describe                              kmsg.ShareGroupDescribeResponseGroup
//	share.Partitions                            records.Partitions
//	share.AlterOffsets, share.DeleteOffsets     share.Outcomes; Code fails all
//	*kmsg.StreamsGroupHeartbeatRequest          *streams.Answer
//	streams.Describe                            kmsg.StreamsGroupDescribeResponseGroup
//	a request for another type of group         OtherType
//
// # Epoch-based groups
//
// Consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups are called epoch-based here: the
// coordinator computes their assignment, and their members have epochs. Each type has its own package, and
// group_types.go explains how to add one. Their requests are handled in batches. The records of a batch are
// written atomically, its responses are sent after the commit, and requests that arrive meanwhile are queued.
// If the write fails, the batch is rolled back.
//
// Package consumer has consumer groups. Their first heartbeat converts a group that is empty or whose classic
// members can be upgraded. A JoinGroup to a group without members, or the last KIP-848 member leaving,
// converts it back to a classic group. Writes that a classic group had open when it was converted are still
// answered.
//
// Package share has share groups. Their share state is stored by the partition leaders, to which this actor
// sends InitializeShareGroupState and DeleteShareGroupState requests. An admin request that needs these RPCs
// gets its response when they have finished, and other requests to the group wait until then.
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
//	idle                  only the actor ends, and the coordinator keeps an Idle: Retire, Retired
//
// A Vacant message says how many messages the group has handled. The coordinator removes the group only if it
// has sent no more than that, so that no request is lost between the two.
//
// The actor does not know which partition its records go to or which node it is on. It publishes a Summary
// for lists of groups. Imported by actors/coordinator/groups/coordinator, actors/coordinator/groups,
// actors/ops/exporter and the request packages.
//
// This package is not part of the supported API.
package groupactor
