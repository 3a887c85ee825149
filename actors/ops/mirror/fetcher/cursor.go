package fetcher

import (
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// step is how far a cursor is; see the table in the package comment.
type step int

const (
	resting step = iota
	opening
	unchecked
	checking // unchecked, with the requests in flight
	fetching
	stopped
)

// retryBackoff paces the attempts of a cursor, and the connections of a lane.
var retryBackoff = backoff.Policy{Min: 25 * time.Millisecond, Max: 2 * time.Second}

var (
	errCommitTimeout = errors.New("this cluster does not commit the records in time")
	errNoSpace       = errors.New("the disk of the partition is almost full")
)

// cursor is the state of one partition in a fetcher.
type cursor struct {
	Partition
	place site.Place
	lane  *lane

	step     step
	run      int // counts the steps, so that a late result finds that the cursor has gone on
	failures int
	retryAt  time.Time
	tail     tail

	outOfRange bool            // see bounds
	doubtedAt  time.Time       // see mayAskDeposedLeader
	reported   protocol.Offset // the end of the last loss that was reported
	committed  protocol.Offset
	// newest is the source's end in the last response. goal is an earlier one, so that a partition which never
	// catches up with the newest one still has an age.
	newest, goal mark
}

// mark says that the source's log has ended at an offset, at a time in Unix milliseconds or later.
type mark struct {
	end protocol.Offset
	at  int64
}

// become changes the step. A cursor that stops fetching leaves its session.
func (p *cursor) become(c *kit.Context, next step) {
	if p.step == fetching {
		c.Guard(p.Progress.Detach)
		p.lane.remove(p)
	}
	p.step, p.run = next, p.run+1
	switch next {
	case unchecked:
		p.lane.unchecked = true
	case fetching:
		p.newest, p.goal = mark{}, mark{}
		p.lane.add(p)
	}
}

// A proposal may take commitTimeout, and the time for the uncommitted bytes of its lane at leastCommitRate.
const (
	commitTimeout   = 5 * time.Second
	leastCommitRate = 1 << 20
)

// proposal is a request to the Raft group of a cursor.
type proposal struct {
	cursor *cursor
	run    int
	end    protocol.Offset // of the log after it, or 0
	bytes  int             // of the records up to it
}

func (a *Actor) propose(c *kit.Context, p *cursor, request any, end protocol.Offset, bytes int) {
	a.token++
	p.lane.uncommitted += bytes
	timeout := commitTimeout + time.Duration(p.lane.uncommitted/leastCommitRate)*time.Second
	a.proposals.Add(a.token, proposal{p, p.run, end, bytes}, c.Now().Add(timeout))
	group.Call(p.Replica.Core, 0, group.Propose{
		Request: request, ReplyTo: c.Self(), Token: a.token, Group: p.Replica.Group,
	})
}

func (a *Actor) open(c *kit.Context, p *cursor) {
	p.become(c, opening)
	if err := a.reserve(p, 0); err != nil {
		a.retry(c, p, err)
		return
	}
	a.propose(c, p, partition.Follow{}, 0, 0)
}

// reserve returns why a partition has no space for records, or counts their bytes for its tenant.
func (a *Actor) reserve(p *cursor, bytes int) error {
	if p.Replica.LacksSpace() {
		return errNoSpace
	}
	local := a.options.Local
	topic := local.Image().Topic(p.place.Topic)
	placed, exists := topic.Partition(p.place.Partition)
	if !exists {
		return nil
	}
	if err := local.CheckStorage(topic); err != nil {
		return fmt.Errorf("in this cluster: %w", err)
	}
	local.Tenants.Stored(topic.Name, bytes*len(placed.Replicas))
	return nil
}

func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	if sent, waits := a.proposals.Take(m.Token); waits {
		a.settle(c, sent, m)
	}
}

func (a *Actor) settle(c *kit.Context, sent proposal, m group.Proposed) {
	p := sent.cursor
	p.lane.uncommitted -= sent.bytes
	switch followed, opens := m.Result.(partition.Followed); {
	case sent.run != p.run:
	case m.Err != nil:
		a.retry(c, p, fmt.Errorf("in this cluster: %w", m.Err))
	case opens:
		p.tail, p.committed = newTail(&followed), followed.End
		p.become(c, unchecked)
	case p.step == stopped:
		c.Parent().Tell(Outdated{}) // The failure is in the log.
	default:
		p.committed = max(p.committed, sent.end)
		p.noteProgress(c)
	}
}

// noteProgress publishes the time at which the source had no more than the partition has now.
func (p *cursor) noteProgress(c *kit.Context) {
	if p.newest.at == 0 {
		return
	}
	c.Guard(func() {
		switch {
		case p.committed >= p.newest.end:
			p.Progress.Reached(p.newest.at)
			p.Progress.Attach(&p.lane.confirmed)
			p.goal = mark{}
		case p.goal.at == 0:
			p.goal = p.newest
		case p.committed >= p.goal.end:
			p.Progress.Reached(p.goal.at)
			p.goal = p.newest
		}
	})
}

// retry begins again with a cursor after a backoff, unless the error is a failure.
func (a *Actor) retry(c *kit.Context, p *cursor, err error) {
	if cause, final := errors.AsType[failure](err); final {
		c.Log().Error().Err(err).Str("mirror", a.options.Mirror.Name).Stringer("partition", p.place).
			Msg("a partition cannot follow its source")
		p.become(c, stopped)
		a.propose(c, p, partition.NoteSource{Session: p.tail.session, Failure: string(cause)}, 0, 0)
		return
	}
	p.become(c, resting)
	pause := retryBackoff.Pause(p.failures)
	p.failures, p.retryAt, a.resting = p.failures+1, c.Now().Add(pause), append(a.resting, p)
	c.Guard(func() { p.Progress.SetProblem(new(err.Error())) })
	a.wakeAfter(c, pause)
}

// refused is retry for an error code of the source. It reports whether the metadata may explain it.
func (a *Actor) refused(c *kit.Context, p *cursor, err error) (outdated bool) {
	p.outOfRange = protocol.CodeOf(err) == protocol.OffsetOutOfRange
	a.retry(c, p, fmt.Errorf("broker %s: %w", a.options.Broker, err))
	return kafkaclient.Retriable(err)
}

// maybeRenewCurrentAt records now and then that a partition is current. The next leader has nothing else to
// tell whether tombstones may have come and gone, also if compaction is turned on while nothing is copied.
func (a *Actor) maybeRenewCurrentAt(c *kit.Context, p *cursor) {
	const renewals = 8 // within delete.retention.ms
	config := p.Replica.Config()
	if p.step != fetching || p.tail.next == 0 {
		return
	}
	interval := config.Log.DeleteRetentionMs / renewals
	if !config.Compact {
		interval = max(interval, time.Hour.Milliseconds())
	}
	if at := p.Progress.CurrentAt(); at-p.tail.safeAt > interval {
		p.tail.safeAt = at
		a.propose(c, p, partition.NoteSource{Session: p.tail.session, CurrentAt: at}, 0, 0)
	}
}
