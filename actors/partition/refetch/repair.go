package refetch

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// downloadPoll is how often a repair looks whether its batches have come from the bucket.
const downloadPoll = 20 * time.Millisecond

// expect returns the token of the one message that continues the repair.
func (a *actor) expect(c *kit.Context) uint64 {
	a.token++
	a.waitingSince = c.Now()
	return a.token
}

// maybeProceed has a later turn take the next step, so that the calls of other nodes are served in between.
func (a *actor) maybeProceed(c *kit.Context) {
	if len(a.queue) > 0 {
		c.Self().Tell(proceed{a.expect(c)})
	}
}

func (a *actor) onProceed(c *kit.Context, m proceed) {
	switch {
	case m.token != a.token || len(a.queue) == 0:
	case a.queue[0].shard.Failure() != nil:
		a.endAttempt(c)
	case a.repair == nil:
		a.begin(c)
	case a.repair.Complete():
		a.write(c)
	case a.attempt.source() == ownDisk:
		a.take(c, a.repair.ReadOwn(chunkBytes), nil)
	case a.attempt.source() == bucket:
		a.download(c)
	case a.repair.Compacted():
		a.call(c, versionCompaction)
	default:
		a.call(c, version)
	}
}

func (a *actor) begin(c *kit.Context) {
	var err error
	j := a.queue[0]
	if c.Guard(func() { a.repair, err = j.shard.Shared.BeginRepair(j.Damage) }); err != nil {
		a.needsCheckpoint = a.needsCheckpoint || errors.Is(err, partitionlog.ErrNeedsCheckpoint)
		a.endAttempt(c)
		return
	}
	if j.delay == 0 { // Later attempts must not fail because of the neighbours.
		a.repair.Widen()
	}
	if a.attempt.sources == nil {
		if a.attempt.sources = append([]int32{ownDisk}, j.reachable...); a.repair.InBucket() {
			a.attempt.sources = append(a.attempt.sources, bucket)
		}
	}
	a.maybeProceed(c)
}

func (a *actor) download(c *kit.Context) {
	copied, err := a.repair.ReadBucket(chunkBytes)
	_, pending := errors.AsType[*partitionlog.NotCachedError](err)
	if pending && c.Now().Sub(a.waitingSince) < callTimeout {
		c.After(downloadPoll, proceed{a.token})
		return
	}
	a.take(c, copied, err)
}

func (a *actor) call(c *kit.Context, version uint8) {
	j := a.queue[0]
	offset, bytes := a.repair.Wanted()
	a.asked = request{version, j.TopicID, j.Partition, offset, int32(min(bytes, chunkBytes))}
	readMethod.Send(a.options.Peers, a.attempt.source(), a.asked, c.Self(), a.expect(c))
}

func (a *actor) onReturned(c *kit.Context, m link.Returned) {
	if m.Token&surveyToken != 0 {
		a.onAnswer(c, m)
		return
	}
	if m.Token != a.token || a.repair == nil {
		return
	}
	body, err := readMethod.Result(m)
	a.take(c, a.asked.decodeAnswer(body), err)
}

// take handles what the current source has returned.
func (a *actor) take(c *kit.Context, copied partitionlog.Copy, err error) {
	if err == nil {
		c.Guard(func() { err = a.repair.Take(copied) })
	}
	switch {
	case err == nil:
		a.attempt.advanced()
	case a.attempt.failed(err):
	case a.attempt.startOver():
		a.closeRepair()
	default:
		a.fail(c, errors.Join(a.attempt.failures...), a.attempt.misfit)
		return
	}
	a.maybeProceed(c)
}

func (a *actor) write(c *kit.Context) {
	var done bool
	var err error
	c.Guard(func() { done, err = a.repair.Write() })
	switch j := a.queue[0]; {
	case err != nil:
		a.fail(c, err, errors.Is(err, partitionlog.ErrUnpatchable))
	case done:
		j.describe(c.Log().Warn()).Str("source", sourceName(a.attempt.source())).
			Msg("damaged records were fetched again")
		repaired := events.OfNode(events.RecordsRepaired, a.options.NodeID, "has repaired damaged records")
		repaired.Topics, repaired.Count = []string{j.Topic}, int64(j.Next-j.Base)
		c.Publish(repaired.Because("its disk had changed them; it has fetched them again"))
		a.repaired.Inc()
		a.needsCheckpoint = true
		a.endAttempt(c)
	default:
		a.maybeProceed(c)
	}
}

// fail ends the attempt. Attempts go on for unpatchable damage too, since all replicas may have some.
func (a *actor) fail(c *kit.Context, err error, unpatchable bool) {
	j := a.queue[0]
	if err.Error() != j.logged {
		j.logged = err.Error()
		j.describe(c.Log().Error()).Err(err).Msg("cannot fetch damaged records again")
	}
	others := len(a.otherReplicas(j.TopicID, j.Partition))
	if j.refused++; a.attempt.refusals < others {
		j.refused = 0
	}
	if others > 0 && (unpatchable || j.refused >= refusedAttempts) {
		c.Guard(func() { j.shard.Shared.MarkUnpatchable(j.Damage) })
	}
	j.delay = retryBackoff.Next(j.delay)
	j.due = c.Now().Add(j.delay)
	a.endAttempt(c)
}

// endAttempt turns to the next job. Consecutive jobs of a partition share one checkpoint.
func (a *actor) endAttempt(c *kit.Context) {
	j := a.queue[0]
	a.closeRepair()
	a.queue, a.attempt = a.queue[1:], attempt{}
	if a.needsCheckpoint && (len(a.queue) == 0 || a.queue[0].Group != j.Group) {
		a.needsCheckpoint = false
		j.shard.Janitor.Tell(janitor.Wanted{Group: j.Group})
	}
	j.queued = false
	a.maybeProceed(c)
}

func (a *actor) closeRepair() {
	if a.repair != nil {
		a.repair.Close()
		a.repair = nil
	}
}
