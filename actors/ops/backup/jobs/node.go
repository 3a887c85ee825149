package jobs

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Bounds of jobs; the package comment says what happens at them.
const (
	maxParallel      = 16
	perRequest       = 2000
	queryTimeout     = 2 * time.Second
	maxParallelReads = 4
	transferTimeout  = 10 * time.Minute
	stallTimeout     = 2 * time.Minute

	requestTimeout = 10 * time.Second
)

// retryBackoff paces the attempts of a request.
var retryBackoff = backoff.Policy{Min: 10 * time.Millisecond, Max: time.Second}

// Node runs backup and restore jobs on one broker. It is safe for concurrent use.
type Node struct {
	Env    *request.Env
	Policy *policy.View
	Store  *Store
	Chunks *chunks.Leader
	Link   func(node int32) kit.Address // the link to another node; nil in a cluster of one
	Topics func() string                // remote.backup_topics

	Retention func() manifest.Retention
	Grace     func() time.Duration           // remote.grace
	FirstUser func() (name, password string) // access.first_user of this node

	standby *Standby // nil unless the node only takes cuts for that
}

// Progress receives a job's current step and its count of finished items; total is 0 for a step without a
// count. It may be called from any goroutine and must not block.
type Progress func(step string, done, total int)

// errNoLeader is why a partition or a coordinator was not asked.
var errNoLeader = errors.New("it has no leader")

// submit has the controller make a change, and returns when the image of this node has it.
func (n *Node) submit(ctx context.Context, change any) error {
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout) // A replaced actor does not answer.
	defer cancel()
	submitted, err := link.Await[metadata.Submitted](ctx, func(replyTo kit.Address) {
		metadata.Call(n.Env.Metadata, 0, metadata.Submit{Request: change, IsStored: true, ReplyTo: replyTo})
	})
	if err != nil {
		return err
	}
	return submitted.Err
}

// current returns a metadata image with every change that completed before the call. It submits a no-op to
// the controller as a read barrier.
func (n *Node) current(ctx context.Context) (*image.Image, error) {
	if err := n.submit(ctx, controller.AlterConfig{AllBrokers: true}); err != nil {
		return nil, fmt.Errorf("ask the node that leads the metadata: %w", err)
	}
	return n.Env.Image(), nil
}

// ask sends a Kafka request to a broker and waits for the response. The caller sets the request version.
func ask[T kmsg.Response](ctx context.Context, n *Node, broker int32, r kmsg.Request) (T, error) {
	var none T
	if broker < 0 {
		return none, errNoLeader
	}
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout) // A replaced actor does not answer.
	defer cancel()
	answered, err := link.Await[interbroker.Answered](ctx, func(replyTo kit.Address) {
		interbroker.Call(n.Env.Brokers, interbroker.Ask{
			Node: broker, Request: r, Timeout: requestTimeout, ReplyTo: replyTo,
		})
	})
	if err == nil {
		err = answered.Err
	}
	if err != nil {
		return none, fmt.Errorf("node %d: %w", broker, err)
	}
	return answered.Response.(T), nil
}

// leader returns the node that leads a partition, below 0 if none is known.
func (n *Node) leader(topic *image.Topic, index int32) int32 {
	return n.Env.Leadership(topic.Partitions[index].Group, n.Env.Replicas.LookupID(topic.ID, index)).Node
}

// each calls a function for the numbers from 0 to count, maxParallel at a time, and ends at the first error.
// A panic becomes an error: on a goroutine of its own it would end the process.
func each(ctx context.Context, count int, do func(ctx context.Context, i int) error) error {
	return eachOf(ctx, count, maxParallel, do)
}

// eachOf is each with another limit.
func eachOf(ctx context.Context, count, limit int, do func(ctx context.Context, i int) error) error {
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for i := 0; i < count && within.Err() == nil; i++ {
		group.Go(func() (err error) {
			defer func() {
				if reason := recover(); reason != nil {
					err = fmt.Errorf("panic: %v", reason)
				}
			}()
			return do(within, i)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// inOrder runs steps until one fails.
func inOrder(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// counter starts a step, and returns a function to call for each finished item.
func (progress Progress) counter(step string, total int) func() {
	var done atomic.Int64
	progress(step, 0, total)
	return func() { progress(step, int(done.Add(1)), total) }
}

// retrier paces retries exponentially, until limit has passed without progress.
type retrier struct {
	limit  time.Duration
	since  time.Time // zero before the first pause, and after progress
	length time.Duration
}

// pause sleeps before the next attempt. It returns false if the limit has passed or ctx is done.
func (r *retrier) pause(ctx context.Context) bool {
	if r.since.IsZero() {
		r.since = time.Now()
	}
	if time.Since(r.since) >= r.limit {
		return false
	}
	r.length = retryBackoff.Next(r.length)
	return backoff.Sleep(ctx, r.length) == nil
}

// reset restarts the time limit after progress.
func (r *retrier) reset() { r.since = time.Time{} }
