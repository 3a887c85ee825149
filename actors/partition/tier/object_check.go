package tier

import (
	"context"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// maxChecks bounds the replicas that look for their objects at once; the others wait in a queue.
	maxChecks = 8
	// segmentsPerCheck bounds the segments of one replica before the next replica has its turn.
	segmentsPerCheck = 32
	// probeInterval is the least time between two checks of a replica that has no local records to delete.
	probeInterval = time.Minute
	// checkPatience is the retry pause from which on a failing check is reported. Before that, a follower may
	// be about to learn that the segment has expired, or a network file system may not show it yet.
	checkPatience = time.Second
)

// objectChecks verifies that this node can read the remote segments of its replicas, leaders and followers
// alike.
type objectChecks struct {
	replicas map[*partition.Replica]*replicaCheck
	queue    []*replicaCheck
	running  int
}

// replicaCheck is the state of the checks of one replica.
type replicaCheck struct {
	replica *partition.Replica
	pending bool // it is queued or running
	retry   retry
	seen    partitionlog.RemoteID // the last segment of the last successful check
	seenAt  time.Time
	// missing are segments that a cleanup has not found. They are checked until they are back, or have expired.
	missing []partitionlog.RemoteSegment
}

// checked says that a check is over.
type checked struct {
	check *replicaCheck
	last  partitionlog.RemoteID
	err   error
}

// checkReplicas queues the checks that are due, and returns why one keeps failing.
func (a *actor) checkReplicas(c *kit.Context) (problem error) {
	current := make(map[*partition.Replica]*replicaCheck, len(a.checks.replicas))
	a.options.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || !replica.Config().Tiered || replica.View() == nil || replica.Offline() {
				continue
			}
			check := a.checks.replicas[replica]
			if check == nil {
				check = &replicaCheck{replica: replica}
			}
			current[replica] = check
			a.checks.maybeQueue(c.Now(), check)
			if problem == nil {
				problem = check.problem()
			}
		}
		return true
	})
	a.checks.replicas = current
	a.startChecks(c)
	return problem
}

func (o *objectChecks) maybeQueue(now time.Time, check *replicaCheck) {
	if check == nil || check.pending {
		return
	}
	if segments, _ := check.due(now); len(segments) == 0 {
		check.retry = retry{}
	} else if check.retry.due(now) {
		o.queue, check.pending = append(o.queue, check), true
	}
}

// due returns the segments to check, and whether the deletion of local records waits for the check. If no
// deletion waits, it returns the missing segments, or else the newest segment every probeInterval, so that a
// node which cannot read the bucket reports that before it has to lead.
func (k *replicaCheck) due(now time.Time) (segments []partitionlog.RemoteSegment, evicts bool) {
	view, config := k.replica.View(), k.replica.Config().Log
	below := view.EvictionOffset()
	if config.Uploads && k.replica.Leadership().Ready {
		wanted, _, _ := view.Evictable(now.UnixMilli(), config)
		below = max(below, wanted)
	}
	if segments = view.Unconfirmed(below, segmentsPerCheck); len(segments) > 0 {
		return segments, true
	}
	all := view.Remote().Segments
	for len(k.missing) > 0 && (len(all) == 0 || k.missing[0].End < all[0].End) {
		k.missing = k.missing[1:]
	}
	if len(k.missing) > 0 {
		return k.missing, false
	}
	if n := len(all); n > 0 && all[n-1].RemoteID != k.seen && now.Sub(k.seenAt) >= probeInterval {
		return all[n-1:], false
	}
	return nil, false
}

func (k *replicaCheck) problem() error {
	if k.retry.pause < checkPatience {
		return nil
	}
	if len(k.missing) > 0 && k.missing[0].Base < k.replica.View().LocalStart() {
		return fmt.Errorf("the bucket has lost records of %s from offset %d on; put the object back, or trim the "+
			"partition: %w", k.replica.Name(), k.missing[0].Base, k.retry.err)
	}
	return fmt.Errorf("cannot see the uploaded records of %s, so their local copies stay; all nodes need the "+
		"same bucket, and a folder has to be shared among them: %w", k.replica.Name(), k.retry.err)
}

func (a *actor) startChecks(c *kit.Context) {
	for o := &a.checks; o.running < maxChecks && len(o.queue) > 0; {
		check := o.queue[0]
		o.queue = o.queue[1:]
		segments, evicts := check.due(c.Now())
		if len(segments) == 0 || o.replicas[check.replica] != check {
			check.pending = false
			continue
		}
		o.running++
		prefix, replica := a.options.Prefix, check.replica
		a.tasks.Go(c, func(ctx context.Context) error {
			seen, err := findSegments(ctx, prefix, replica.Origin(), segments)
			if evicts && len(seen) > 0 && replica.Log().ConfirmRemote(seen) != nil {
				return errMoved // The log is closed or has failed, which its replica deals with.
			}
			return err
		}, func(err error) any { return checked{check, segments[len(segments)-1].RemoteID, err} })
	}
}

// findSegments returns the segments before the first one that this node does not see in the bucket.
func findSegments(ctx context.Context, prefix *archive.Prefix, of partitionlog.Origin,
	segments []partitionlog.RemoteSegment,
) ([]partitionlog.RemoteSegment, error) {
	for i, segment := range segments {
		if err := prefix.CheckSegment(ctx, of, segment); err != nil {
			return segments[:i], err
		}
	}
	return segments, nil
}

func (a *actor) onChecked(c *kit.Context, m checked) {
	check := m.check
	check.pending = false
	a.checks.running--
	if m.err != errMoved {
		check.retry.after(c.Now(), m.err)
	}
	if m.err == nil {
		if n := len(check.missing); n > 0 && check.missing[n-1].RemoteID == m.last {
			check.missing = nil
		}
		check.seen, check.seenAt = m.last, c.Now()
		a.checks.maybeQueue(c.Now(), check)
	} else if problem := check.problem(); problem != nil {
		a.log.Warn().Err(problem).Msg("cannot find uploaded records in the bucket")
	}
	if d := a.states[check.replica]; d != nil && a.stateOf(check.replica) == d {
		a.schedule(c, d)
		a.startTasks(c)
	}
	a.startChecks(c)
}
