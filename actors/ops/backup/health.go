package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/archive"
)

// The package comment says what these are for.
const (
	tickInterval    = time.Second
	earlyTickDelay  = 50 * time.Millisecond
	pollTimeout     = 5 * time.Second
	probeInterval   = 30 * time.Second
	reprobeInterval = 3 * time.Second
	startupGrace    = 5 * time.Second
	overdueFactor   = 3
	overdueMargin   = time.Minute
)

// Health is what a node knows about the backups of its cluster and about the bucket. It is immutable.
type Health struct {
	Newest   *jobs.Written // nil if this node knows no backup
	Problems []string      // a sentence for each, of all nodes
	// Unknown says that the bucket has not answered, so there may be a later backup than Newest.
	Unknown bool

	Verification *jobs.Verification // the last one; nil if there was none
	Damaged      bool               // Newest is known not to restore whole.
}

// healthMethod polls another node. Its empty request distinguishes it from jobs.ChunksMethod.
var healthMethod = link.Method[link.None, nodeHealth]{
	Service: link.ServiceBackup, Timeout: pollTimeout, Request: link.Empty, Response: link.JSON[nodeHealth](),
}

// nodeHealth is what a node tells the others about its backups.
type nodeHealth struct {
	Newest   string   // the name of the newest backup that it knows
	Problems []string // those of that node alone
	Damaged  []string // damaged chunks of the newest backup

	Findings manifest.Name `json:",omitzero"` // the newest that it knows
}

// monitor is the part of the actor's state that Health is made from.
type monitor struct {
	jobs.State
	since     time.Time // the start of the actor, or the end of a restore
	writeErr  error     // of the last backup of this node, unless there has been a newer one
	verifyErr error     // of a verification at this node that stored no result, until there is a newer one

	probing    bool
	probed     time.Time // when the last probe ended; zero if one is due
	probeErr   error
	informed   bool // the last probe has shown which backups this cluster has
	generation int  // incremented to invalidate the result of a running probe

	peers  map[int32]nodeHealth
	polled map[int32]time.Time // since when the answer of a node is awaited

	announced manifest.Name // the newest findings that another node has named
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

// peerNodes returns the other nodes.
func (a *Actor) peerNodes() (nodes []int32) {
	env := a.options.Node.Env
	if a.options.Node.Link != nil {
		for _, broker := range env.Image().Brokers() {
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
	a.maybeVerify(c)
	a.publish(c)
	a.earlyTick.Stop()
	if a.options.Node.Env.Image().ClusterID() == "" && c.Now().Sub(m.since) < tickInterval {
		a.earlyTick.Set(c, earlyTickDelay, tick{}) // The node must not seem healthy for lack of a first probe.
	}
}

// onReturned notes the problems of another node. That a node does not answer is in the status anyway.
func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	node := int32(m.Token)
	delete(a.monitor.polled, node)
	delete(a.monitor.peers, node)
	if health, err := healthMethod.Result(m); err == nil {
		a.monitor.peers[node] = health
		if health.Findings == (manifest.Name{}) { // That node stores none.
			a.options.Node.Store.Distrust(health.Damaged)
		} else if health.Findings.Compare(a.monitor.announced) > 0 {
			if a.monitor.announced = health.Findings; health.Findings != a.monitor.Findings {
				a.reprobe(c)
			}
		}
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
	a.monitor.writeErr = nil
	a.reprobe(c)
}

// reprobe probes the bucket at once, and disregards a probe that has begun already.
func (a *Actor) reprobe(c *kit.Context) {
	a.monitor.generation++
	a.monitor.probed = time.Time{}
	a.maybeProbe(c)
}

// newestElsewhere returns the name of the newest backup that another node knows, or "".
func (m *monitor) newestElsewhere() (name string) {
	for _, peer := range m.peers {
		name = max(name, peer.Newest)
	}
	return name
}

// maybeProbe reads the owner of the bucket and looks for a newer backup, if that is due.
func (a *Actor) maybeProbe(c *kit.Context) {
	m, node, pause := &a.monitor, a.options.Node, probeInterval
	elsewhere := m.newestElsewhere()
	if m.probeErr != nil || m.Newest == nil && elsewhere != "" {
		pause = reprobeInterval
	}
	if grace := node.Grace(); grace >= 0 { // A probe refuses a clone before that removes a segment.
		pause = min(pause, grace/3)
	}
	if m.probing || c.Now().Sub(m.probed).Abs() < pause || node.Env.Image().ClusterID() == "" {
		return
	}
	m.probing = true
	result := probed{generation: m.generation, state: m.State}
	a.tasks.Go(c, func(ctx context.Context) (err error) {
		node.RecheckRemoval(ctx)
		result.state, err = node.Probe(ctx, result.state)
		if result.state.Newest == nil && err == nil && elsewhere != "" {
			err = fmt.Errorf("%s lacks backup %s, which another node sees: all nodes need the same bucket, and a "+
				"folder has to be shared among them", node.Store, elsewhere)
		}
		return err
	}, func(err error) any {
		result.err = err
		return result
	})
}

func (a *Actor) onProbed(c *kit.Context, result probed) {
	m := &a.monitor
	if m.probing = false; result.generation != m.generation {
		a.maybeProbe(c)
		return
	}
	if newest := result.state.Newest; newest != nil && newest != m.Newest && !newest.Time.Before(m.since) {
		m.writeErr = nil // another node has written one
	}
	if result.state.Findings != m.Findings {
		m.verifyErr = nil
	}
	m.State, m.probeErr, m.probed = result.state, result.err, c.Now()
	m.informed = result.err == nil || errors.Is(result.err, archive.ErrForeign)
	a.publish(c)
}

// uploading is what a node with an Options.UploadProblem cannot do.
const uploading = "upload records, or find them in the bucket"

// withUploadProblem adds the first upload problem of any node to the error of a restore. A partition that
// cannot adopt its segments only tells the restore that it is not ready, while its node knows the cause.
func (a *Actor) withUploadProblem(err error) error {
	for _, problem := range a.nodeProblems(a.options.UploadProblem.Load()) {
		if strings.Contains(problem, uploading) {
			return fmt.Errorf("%w. Meanwhile %s", err, problem)
		}
	}
	return err
}

// nodeProblems returns the problems of this node, and then those of the others.
func (a *Actor) nodeProblems(upload *error) []string {
	problems := a.ownHealth(upload).Problems
	for _, peer := range kit.InOrder(a.monitor.peers) {
		problems = append(problems, peer.Problems...)
	}
	return problems
}

// ownHealth returns the problems that other nodes cannot see by themselves.
func (a *Actor) ownHealth(upload *error) (health nodeHealth) {
	m := &a.monitor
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
	add("verify the newest backup", &m.verifyErr)
	add("remove expired segments from the bucket", new(a.options.Node.RemovalProblem()))
	health.Damaged, health.Findings = m.DamagedChunks, m.Findings
	if m.Newest != nil {
		health.Newest = m.Newest.Name
		// A suspension is a problem of its own, which ends before the next backup.
		if cause := m.Newest.NotPruned; cause != "" && cause != archive.ErrSuspended.Error() {
			add("remove old backups", new(errors.New(cause)))
		}
	}
	return health
}

// IsOutsideBucket reports whether the cause of one of Health.Problems is a missing leader. Problems are
// texts, since they come from other nodes too.
func IsOutsideBucket(problem string) bool { return strings.Contains(problem, " no leader") }

// backupProblems says what is wrong with the newest backup. A node that has just started gives the schedule
// time for its first one.
func (a *Actor) backupProblems(now time.Time) (problems []string) {
	m, interval := &a.monitor, a.options.Interval()
	running := now.Sub(m.since).Abs()
	if m.Newest == nil {
		if m.probeErr == nil && (running >= startupGrace || interval < 0 && !m.probed.IsZero()) {
			problems = append(problems, fmt.Sprintf("%s has no backup; chronik-server backup writes one",
				a.options.Node.Store))
		}
		return problems
	}
	for _, unsaved := range m.Newest.Unsaved {
		problems = append(problems, "the last backup is not complete: "+unsaved)
	}
	problems = append(problems, m.damage()...)
	age := now.Sub(m.Newest.Time)
	if interval > 0 && running >= overdueMargin && (age-overdueMargin)/overdueFactor > interval {
		problems = append(problems, fmt.Sprintf("the last backup is of %s, although one is due every %s",
			m.Newest.Time.Format(time.RFC3339), interval))
	}
	return problems
}

// publish stores the current Health. It omits this node's upload problem, for which the status has its own
// field.
func (a *Actor) publish(c *kit.Context) {
	problems := append(a.backupProblems(c.Now()), a.nodeProblems(nil)...)
	m := &a.monitor
	health := &Health{
		Newest: m.Newest, Problems: problems, Verification: m.Verification, Damaged: len(m.damage()) > 0,
		Unknown: !m.informed && (m.Newest == nil || m.newestElsewhere() > m.Newest.Name),
	}
	verifyInterval, _ := a.options.Verification()
	c.Guard(func() { a.options.Health.Store(health) })
	a.options.Metrics.observe(health, m.verifyErr != nil, a.options.Interval(), verifyInterval)
}
