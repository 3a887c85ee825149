package group

import "time"

// Limits of one group. All count from Prepare until the entry is applied here or leadership is lost.
const (
	// maxPendingBytes bounds the data of proposals that are not applied yet. At the limit further proposals
	// wait before they are prepared, see backpressure.go. One request may pass it, since its size is known only
	// afterwards.
	maxPendingBytes = 64 << 20

	// maxPending limits the number of such proposals, and separately of the waiting ones.
	maxPending = 1 << 16

	// maxStepBytes bounds the data that goes into raft in one step. Raft sees the proposals without their
	// data (see submit), so its own limit on the size of a message to a peer does not hold for them; this
	// one takes its place.
	maxStepBytes = 4 << 20

	// maxMessageBytes is raft's limit for entries that it reads again for a peer that lags.
	maxMessageBytes = 1 << 20

	// maxApplyingBytes limits the entries that the applier has got and not confirmed.
	maxApplyingBytes = 16 << 20

	// maxSilentBytes limits the entries of an Apply that the applier does not confirm; see mayApplySilently.
	maxSilentBytes = 64 << 10

	// maxInflight bounds the appends to a peer that are not acknowledged.
	maxInflight = 64

	// keepTailBytes is how much of the applied entries a group with peers keeps at most, for lagging peers if
	// this replica becomes the leader.
	keepTailBytes = 1 << 20

	// maxTailBytes is how much a leader keeps for peers that are behind; one that is further behind must
	// get a snapshot. A large TailBudget raises it.
	maxTailBytes = 64 << 20

	// maxBatch is the number of messages in one turn of the core.
	maxBatch = 1024

	// Raft's timeouts in ticks of the host. A leader without contact for electionTicks steps down.
	electionTicks  = 10
	heartbeatTicks = 2

	// quiesceTicks is how long an event keeps a replica awake. It is well below electionTicks, so a follower
	// quiesces before it would time out on a quiescent leader.
	quiesceTicks = 4

	// leaderWaitTicks is when an acknowledgement is overdue. It is as long as the bounds of the ISR allow, so
	// that a node under load is not given heartbeats to handle as well.
	leaderWaitTicks = 5
	// followerWaitTicks is when a message of the leader is overdue: after the first heartbeat of a leader that
	// waits too, and before the election timeout.
	followerWaitTicks = 7

	// ageTicks and idleWorkTicks say when entries become old; see retention.
	ageTicks      = 2
	idleWorkTicks = 5
)

// TickEvery is the time between two ticks of the Clock.
const TickEvery = 100 * time.Millisecond
