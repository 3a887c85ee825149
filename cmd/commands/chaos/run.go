package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/dev"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/internal/show"
)

// nodeSettings let groups form and rebalance quickly. --set overrides them.
var nodeSettings = []string{
	"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s", "CHRONIK_GROUPS_OFFSETS_PARTITIONS=4",
	"CHRONIK_GROUPS_CONSUMER_HEARTBEAT_INTERVAL=1s", "CHRONIK_GROUPS_CONSUMER_MIN_HEARTBEAT_INTERVAL=1s",
	"CHRONIK_TRANSACTIONS_STATE_PARTITIONS=4",
}

const (
	// restartPause is the time between the exit of a node or of the program and its next start.
	restartPause = time.Second
	// clusterTime bounds what the command asks of a cluster that has no fault.
	clusterTime = 2 * time.Minute
	// pollPause is the time between two looks at something that sends no signal.
	pollPause = 50 * time.Millisecond
)

// run is one run of the program on a new cluster.
type run struct {
	*campaign
	schedule schedule.Run
	timeline schedule.Timeline

	ctx   context.Context
	abort context.CancelCauseFunc // ends the run without a verdict on the program
	tasks sync.WaitGroup          // has the goroutines that end with ctx

	cluster   *localcluster.Temporary
	network   network
	client    *kgo.Client // is the command's own, which no relay and no fault on requests touches
	environ   []string    // is for the program and the hooks
	instances []*instance
	feed      feed
	onCluster []int // are the steps that have hit a node or one of its actors

	trap      atomic.Pointer[trap]
	workTime  atomic.Int64 // is how long the program has last taken from a fetch to a commit or a write
	clientIDs sync.Map     // has the program's latest client id for each kmsg.Key
	groups    sync.Map     // has the groups of the program as its keys
}

// runOnce makes one run, and prints its verdict as progress.
func (p *campaign) runOnce(ctx context.Context, name string, seed int, enabled []int) outcome {
	r := &run{campaign: p, schedule: schedule.Run{
		Seed: seed, Steps: p.Faults, Enabled: enabled, Traffic: schedule.NewTraffic(),
		MinPause: 500 * time.Millisecond, MaxPause: 1500 * time.Millisecond,
	}}
	r.timeline.Begun = time.Now()
	r.timeline.OnLine = func(line schedule.Line) { p.progress.event(name, line) }
	r.ctx, r.abort = context.WithCancelCause(ctx)
	result := outcome{Seed: seed, Verdict: passed, enabled: enabled}
	problem, err := r.execute(&result)
	if err != nil && r.ctx.Err() != nil {
		err = context.Cause(r.ctx)
	}
	result.timeline, result.Faults = r.timeline.Lines(), append([]schedule.Step{}, r.schedule.Fired()...)
	result.onCluster = r.onCluster
	err = errors.Join(err, r.end())
	switch {
	case problem != nil:
		result.Verdict, result.Problem = failed, problem.Error()
	case err != nil && ctx.Err() != nil:
		result.Verdict = interrupted
	case err != nil:
		result.Verdict, result.Problem = inconclusive, err.Error()
	}
	result.Seconds = time.Since(r.timeline.Begun).Round(time.Millisecond).Seconds()
	p.progress.line("%s: %s", name, result.summary())
	return result
}

// execute returns what the program has done wrong, or else why the run proves nothing.
func (r *run) execute(result *outcome) (problem, err error) {
	if err := r.startCluster(); err != nil {
		return nil, err
	}
	checker := &comparison{run: r, outcome: result}
	defer checker.close()
	if err := checker.prepare(); err != nil {
		return nil, err
	}
	if err := r.startProgram(); err != nil {
		return nil, err
	}
	r.startFeed()
	r.schedule.Inject(r.ctx, r.inject)
	if err := r.awaitNodes(); err != nil {
		return nil, err
	}
	r.timeline.Add("the faults are over, and the cluster is healed")
	worksOn := !r.AtMostOnce && r.Sent == "" || r.awaitRequest()
	problem, err = checker.compare()
	switch {
	case problem != nil && r.hasFinished():
		return errors.Join(problem, errors.New("the program has exited with the status 0 before SIGTERM")), err
	case problem != nil || err != nil:
		return problem, err
	case !worksOn: // No record would be missed.
		return nil, errors.New("the program has not gone on with its work after the faults")
	}
	return nil, r.checkCoverage()
}

// awaitRequest reports whether the program moves further records or offsets, or has finished.
func (r *run) awaitRequest() bool {
	before := r.schedule.Traffic.Requests()
	return r.await(r.Patience, func() bool { return r.schedule.Traffic.Requests() > before || r.hasFinished() })
}

func (r *run) startCluster() (err error) {
	r.cluster, err = localcluster.NewTemporary(localcluster.Options{
		Nodes: r.Nodes, Env: slices.Concat(nodeSettings, r.settings),
	})
	if err != nil {
		return err
	}
	if err := errors.Join(r.prepareEnvironment(), r.layOutNetwork()); err != nil {
		return err
	}
	r.cluster.RestartPause = restartPause
	r.cluster.OnReady = func(n *localcluster.Node, server *localcluster.Server) { r.openListeners(n, server) }
	r.cluster.OnExit = func(n *localcluster.Node, err error) {
		r.timeline.Add("node %d has exited (%s), and is started again", n.ID, dev.ExitText(err))
	}
	if err := r.cluster.Start(r.ctx); err != nil {
		return err
	}
	// Many clients need a further library for each codec.
	r.client, err = r.newClient(kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	return r.createTopics()
}

func (r *run) prepareEnvironment() error {
	dir := filepath.Join(r.cluster.Scope.Dir, "program")
	r.environ = append(localcluster.Inherited(), "PYTHONUNBUFFERED=1",
		"CHAOS_DIR="+dir, fmt.Sprint("CHAOS_SEED=", r.schedule.Seed))
	registry, err := r.AddRegistry(r.cluster.Cluster)
	if registry != "" {
		r.environ = append(r.environ, "SCHEMA_REGISTRY_URL="+registry, "CHRONIK_REGISTRY_URL="+registry)
	}
	return errors.Join(err, os.Mkdir(dir, 0o700))
}

// environment returns the variables for a process that reaches the cluster at these addresses.
func (r *run) environment(addresses []string, more ...string) []string {
	bootstrap := strings.Join(addresses, ",")
	own := []string{"KAFKA_BOOTSTRAP_SERVERS=" + bootstrap, "CHRONIK_SERVER=" + bootstrap}
	return slices.Concat(r.environ, own, more)
}

func (r *run) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options,
		kgo.WithContext(r.ctx), kgo.SeedBrokers(r.cluster.Seeds()...), kgo.ClientID("chronik-chaos"),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.AlwaysRetryEOF(), kgo.DisableClientMetrics(),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
	)...)
}

// createTopics also has the topic of the offsets created, or the first member would back off for a long time.
func (r *run) createTopics() error {
	ctx, cancel := context.WithTimeout(r.ctx, clusterTime)
	defer cancel()
	admin := kadm.NewClient(r.client)
	created, err := admin.CreateTopics(ctx, r.Partitions, -1, nil, r.topics()...)
	if err != nil {
		return fmt.Errorf("create the topics: %w", err)
	}
	for _, topic := range created.Sorted() {
		if topic.Err != nil && !errors.Is(topic.Err, kerr.TopicAlreadyExists) {
			return fmt.Errorf("create the topic %q: %w %s", topic.Topic, topic.Err, topic.ErrMessage)
		}
	}
	admin.FindGroupCoordinators(ctx, "any")
	return nil
}

// await returns true once the condition holds, and false if the time or the run ends first.
func (r *run) await(within time.Duration, condition func() bool) bool {
	for end := time.Now().Add(within); !condition(); {
		if time.Now().After(end) || backoff.Sleep(r.ctx, pollPause) != nil {
			return false
		}
	}
	return true
}

func (r *run) awaitNodes() error {
	for _, n := range r.cluster.Nodes {
		if !r.await(clusterTime, func() bool { return r.cluster.Server(n).Serves() }) {
			return fmt.Errorf("node %d has not come back:\n%s", n.ID, r.cluster.Server(n).Tail())
		}
	}
	return r.ctx.Err()
}

// checkCoverage returns an error if the program was right, but has not met all faults of the schedule.
func (r *run) checkCoverage() error {
	fired, enabled := schedule.Numbers(r.schedule.Fired()), r.schedule.Enabled
	missed := slices.DeleteFunc(slices.Clone(enabled), func(n int) bool { return slices.Contains(fired, n) })
	switch {
	case len(missed) > 0 && r.hasFinished():
		return fmt.Errorf("the program has finished before fault %d; it has to run until SIGTERM", missed[0])
	case len(missed) > 0:
		return fmt.Errorf("%s never fired (%s), because no allowed kind of fault had anything to hit",
			show.Counted(len(missed), "fault has", "faults have"), schedule.FormatFaults(missed))
	case len(enabled) > 0 && r.schedule.IsIdle():
		return errors.New("the program has made its last request before the first fault")
	}
	return nil
}

// end releases all that the run has started.
func (r *run) end() (err error) {
	r.abort(nil)
	for _, i := range r.instances {
		i.Finish()
	}
	if r.cluster != nil {
		err = r.cluster.Close()
	}
	r.network.close()
	if r.client != nil {
		r.client.Close()
	}
	r.tasks.Wait()
	return err
}
