package policyactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	bucketTimeout = 15 * time.Second
	// outageLinger is how long a node declares an outage after its last failure. The nodes that have started
	// during the outage find the bucket within that time, and so keep their leaders.
	outageLinger = 45 * time.Second
)

var (
	bucketBackoff  = backoff.Policy{Min: time.Second, Max: 15 * time.Second}
	errOtherBucket = errors.New("it is not the bucket that the other nodes use")
)

// bucketCheck is the progress of finding the cluster's bucket. It rests after the first success: a later
// failure is not a fault of this node's settings. While another node fails, the check goes on, to tell the
// wrong settings of that node from an outage of the bucket.
type bucketCheck struct {
	tasks  kit.BackgroundTasks
	began  time.Time // of the running check; zero if none runs
	due    time.Time
	pause  time.Duration
	err    error     // of the last check
	failed time.Time // when a check has last failed
}

type bucketChecked struct {
	access policy.BucketAccess
	err    error
}

// checkBucket reads the owner of the bucket. Whether another node has seen the owner is decided before the
// request, so that a bucket which the cluster acquires meanwhile is not taken for a wrong one.
func (a *Actor) checkBucket(c *kit.Context, state *policy.State) {
	b, owner := &a.bucket, a.options.BucketOwner
	running := c.Now().Sub(b.began).Abs() < 2*bucketTimeout // After that, its result is lost.
	rests := state.Own.Bucket == policy.BucketOwned && !state.Own.Outage && !state.Policy.BucketIsDoubted()
	if owner == nil || a.options.Peers == nil || running || rests {
		return
	}
	cluster := a.options.Current.Image().ClusterID()
	if cluster == "" && a.member != nil {
		cluster = a.member.Cluster
	}
	if cluster == "" || !a.isDue(c, b.due, bucketBackoff.Max) {
		return
	}
	b.began = c.Now()
	owned, found := state.Policy.OwnsBucket(a.options.NodeID), ""
	b.tasks.Go(c, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
		defer cancel()
		found, err = owner(ctx)
		return err
	}, func(err error) any {
		switch {
		case err != nil:
			return bucketChecked{policy.BucketFailing, err}
		case found == cluster:
			return bucketChecked{access: policy.BucketOwned}
		case owned:
			return bucketChecked{policy.BucketFailing, errOtherBucket}
		}
		return bucketChecked{access: policy.BucketUnowned}
	})
}

func (a *Actor) onBucketChecked(c *kit.Context, m bucketChecked) {
	b := &a.bucket
	b.pause = bucketBackoff.Next(b.pause)
	b.began, b.due, b.err = time.Time{}, c.Now().Add(b.pause), nil
	if m.err != nil {
		b.failed = c.Now()
		b.err = fmt.Errorf("this node cannot use the bucket of the cluster; check remote.url, remote.endpoint "+
			"and the credentials, such as remote.secret_key: %w", m.err)
	}
	own := a.options.View.State().Own
	if own.Bucket == policy.BucketOwned { // Other nodes rely on that, to tell the bucket from an empty one.
		m.access = policy.BucketOwned
	}
	outage := m.access == policy.BucketOwned && c.Now().Sub(b.failed).Abs() < outageLinger
	if m.access == own.Bucket && outage == own.Outage {
		return
	}
	c.Guard(func() {
		a.options.View.Hear(func(heard *policy.Heard) { heard.Bucket, heard.Outage = m.access, outage })
	})
	if m.access == policy.BucketFailing {
		c.Log().Warn().Err(b.err).Msg("nodes that reach the bucket lead the partitions of this node")
	}
}
