package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/raftactor/link"
)

// The package comment says what these are for.
const (
	tickInterval    = time.Second
	pollTimeout     = 5 * time.Second
	probeInterval   = 30 * time.Second
	reprobeInterval = 3 * time.Second
	startupGrace    = 5 * time.Second
	overdueFactor   = 3
	overdueMargin   = time.Minute
)

// maxDamagedReported bounds nodeHealth.Damaged. A further verification finds the others again.
const maxDamagedReported = 1000

// Health is what a node knows about the backups of its cluster and about the bucket. It is immutable.
type Health struct {
	Newest   *jobs.Written // nil if this node knows no backup
	Problems []string      // a sentence for each, of all nodes
}

// healthMethod polls another node. Its empty request distinguishes it from jobs.ChunksMethod.
var healthMethod = link.Method[link.None, nodeHealth]{
	Service: link.ServiceBackup, Timeout: pollTimeout, Request: link.Empty, Response: link.JSON[nodeHealth](),
}

// nodeHealth is what a node tells the others about its backups.
type nodeHealth struct {
	Newest   string   // the name of the newest backup that it knows
	Problems []string // those of that node alone
	Topics   string   // remote.backup_topics, which older versions compare with their own
	Damaged  []string // chunks that its last verification has found damaged
}

// monitor is the part of the actor's state that Health is made from.
type monitor struct {
	since    time.Time // the start of the actor, or the end of a restore
	newest   *jobs.Written
	writeErr error        // of the last backup of this node, unless there has been a newer one
	verified *jobs.Report // the last verification of the newest backup at this node; nil: none

	probing    bool
	result     atomic.Pointer[probed] // of a probe that has ended
	probed     time.Time              // when the last probe ended; zero if one is due
	probeErr   error
	generation int // incremented to invalidate the result of a running probe

	peers  map[int32]nodeHealth
	polled map[int32]time.Time // since when the answer of a node is awaited
}

// NoBucket returns the problem of a node without a bucket in a cluster that uses one.
func NoBucket(node int32) error {
	return fmt.Errorf("node %d has no remote.url, so it neither uploads nor backs up records", node)
}

// WithoutBucket returns a stub for the backup actor on a node without a bucket. The stub calls asked whenever
// a node with a bucket polls this node's health.
func WithoutBucket(node int32, asked func()) kit.Address {
	return kit.AddressFor("backup", func(message any) {
		if m, is := message.(link.Incoming); is && len(m.Body) > 0 {
			jobs.ChunksMethod.Answer(m, chunks.Response{BucketError: "it has no remote.url"}, nil)
		} else if is {
			asked()
			healthMethod.Answer(m, nodeHealth{Problems: []string{NoBucket(node).Error()}}, nil)
		}
	})
}

// peerNodes returns the other nodes, once all run a version that has this service.
func (a *Actor) peerNodes() (nodes []int32) {
	env := a.options.Node.Env
	if i := env.Image(); a.options.Node.Link != nil && i.Reads(image.RecordBackupFormat) {
		for _, broker := range i.Brokers() {
			if broker.ID != env.NodeID {
				nodes = append(nodes, broker.ID)
			}
		}
	}
	return nodes
}

// onTick asks the other nodes for their problems, and the bucket if that is due.
func (a *Actor) onTick(c *kit.Context) {
	if a.options.Interval() != a.interval {
		a.arm(c, initialDelay)
	}
	m, nodes := &a.monitor, a.peerNodes()
	maps.DeleteFunc(m.peers, func(node int32, _ nodeHealth) bool { return !slices.Contains(nodes, node) })
	for _, node := range nodes {
		if c.Now().Sub(m.polled[node]).Abs() > 2*pollTimeout {
			m.polled[node] = c.Now()
			healthMethod.Send(link.LinksFunc(a.options.Node.Link), node, link.None{}, c.Self(), uint64(node))
		}
	}
	a.maybeProbe(c)
	a.publish(c)
}

// onReturned notes the problems of another node. That a node does not answer is in the status anyway.
func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	node := int32(m.Token)
	delete(a.monitor.polled, node)
	delete(a.monitor.peers, node)
	if health, err := healthMethod.Result(m); err == nil {
		a.monitor.peers[node] = health
		a.options.Node.Store.Distrust(health.Damaged)
	}
	a.publish(c)
}

// announce tells the other nodes that there is a new backup, or that the bucket has become this cluster's.
func (a *Actor) announce(c *kit.Context) {
	for _, node := range a.peerNodes() {
		a.options.Node.Link(node).Tell(link.Notice{Service: link.ServiceBackup})
	}
	a.monitor.probeErr = nil
	a.onBucketChanged(c)
}

func (a *Actor) onBucketChanged(c *kit.Context) {
	a.monitor.generation++
	a.monitor.probed, a.monitor.writeErr = time.Time{}, nil
	a.maybeProbe(c)
}

// maybeProbe reads the owner of the bucket and looks for a newer backup, if that is due.
func (a *Actor) maybeProbe(c *kit.Context) {
	m, node, pause := &a.monitor, a.options.Node, probeInterval
	elsewhere := ""
	for _, peer := range m.peers {
		elsewhere = max(elsewhere, peer.Newest)
	}
	if m.probeErr != nil || m.newest == nil && elsewhere != "" {
		pause = reprobeInterval
	}
	if m.probing || c.Now().Sub(m.probed).Abs() < pause || node.Env.Image().ClusterID() == "" {
		return
	}
	m.probing = true
	result := probed{generation: m.generation, newest: m.newest}
	a.tasks.Go(c, func(ctx context.Context) (err error) {
		result.newest, err = node.Newest(ctx, result.newest)
		if result.newest == nil && err == nil && elsewhere != "" {
			err = fmt.Errorf("%s lacks backup %s, which another node sees: all nodes need the same bucket, and a "+
				"folder has to be shared among them", node.Store, elsewhere)
		}
		return err
	}, func(err error) any {
		result.err = err
		m.result.Store(&result)
		return result
	})
}

func (a *Actor) collectProbe(c *kit.Context) {
	m := &a.monitor
	result := m.result.Swap(nil)
	if result == nil {
		return
	}
	if m.probing = false; result.generation != m.generation {
		a.maybeProbe(c)
		return
	}
	if result.newest != nil && result.newest != m.newest && !result.newest.Time.Before(m.since) {
		m.writeErr = nil // another node has written one
	}
	m.newest, m.probeErr, m.probed = result.newest, result.err, c.Now()
	a.publish(c)
}

// noteVerified keeps the result of a verification of the newest backup. Later backups may share what is wrong
// with it, so only another verification ends the problem.
func (a *Actor) noteVerified(report *jobs.Report, newest bool) {
	a.options.Node.Store.Distrust(report.DamagedChunks)
	if newest && len(report.Backup.Unsaved) == 0 { // an incomplete backup is a problem by itself
		a.monitor.verified = report
	}
}

// uploading is what a node with an Options.UploadProblem cannot do.
const uploading = "upload records, or find them in the bucket"

// withUploadProblem adds the first upload problem of any node to the error of a restore. A partition that
// cannot adopt its segments only tells the restore that it is not ready, while its node knows the cause.
func (a *Actor) withUploadProblem(err error) error {
	problems := a.ownHealth(a.options.UploadProblem.Load()).Problems
	for _, node := range slices.Sorted(maps.Keys(a.monitor.peers)) {
		problems = append(problems, a.monitor.peers[node].Problems...)
	}
	for _, problem := range problems {
		if strings.Contains(problem, uploading) {
			return fmt.Errorf("%w. Meanwhile %s", err, problem)
		}
	}
	return err
}

// ownHealth returns the problems that other nodes cannot see by themselves.
func (a *Actor) ownHealth(upload *error) (health nodeHealth) {
	m := &a.monitor
	health.Topics = a.options.Node.Topics()
	add := func(what string, err *error) {
		if err != nil && *err != nil {
			health.Problems = append(health.Problems,
				fmt.Sprintf("node %d cannot %s: %v", a.options.Node.Env.NodeID, what, *err))
		}
	}
	add(uploading, upload)
	add("read records from the bucket", a.options.ReadProblem.Load())
	if add("write a backup", &m.writeErr); m.writeErr == nil {
		add("use the bucket", &m.probeErr)
	}
	if v := m.verified; v != nil && len(v.Problems) > 0 {
		health.Damaged = v.DamagedChunks[:min(len(v.DamagedChunks), maxDamagedReported)]
		health.Problems = append(health.Problems, fmt.Sprintf("backup %s failed its verification at node %d: %s; "+
			"write a new one and verify that there", v.Backup.Name, a.options.Node.Env.NodeID, v.Problems[0]))
	}
	if m.newest != nil {
		if health.Newest = m.newest.Name; m.newest.NotPruned != "" {
			err := errors.New(m.newest.NotPruned)
			add("remove old backups", &err)
		}
	}
	return health
}

// backupProblems says what is wrong with the newest backup. A node that has just started gives the schedule
// time for its first one.
func (a *Actor) backupProblems(now time.Time) (problems []string) {
	m, interval := &a.monitor, a.options.Interval()
	running := now.Sub(m.since).Abs()
	if m.newest == nil {
		if m.probeErr == nil && (running >= startupGrace || interval < 0 && !m.probed.IsZero()) {
			problems = append(problems, fmt.Sprintf("%s has no backup; chronik-server backup writes one",
				a.options.Node.Store))
		}
		return problems
	}
	for _, unsaved := range m.newest.Unsaved {
		problems = append(problems, "the last backup is not complete: "+unsaved)
	}
	age := now.Sub(m.newest.Time)
	if interval > 0 && running >= overdueMargin && (age-overdueMargin)/overdueFactor > interval {
		problems = append(problems, fmt.Sprintf("the last backup is of %s, although one is due every %s",
			m.newest.Time.Format(time.RFC3339), interval))
	}
	return problems
}

// publish stores the current Health. It omits this node's upload problem, for which the status has its own
// field.
func (a *Actor) publish(c *kit.Context) {
	problems := append(a.backupProblems(c.Now()), a.ownHealth(nil).Problems...)
	for _, node := range slices.Sorted(maps.Keys(a.monitor.peers)) {
		problems = append(problems, a.monitor.peers[node].Problems...)
	}
	c.Guard(func() { a.options.Health.Store(&Health{Newest: a.monitor.newest, Problems: problems}) })
}
