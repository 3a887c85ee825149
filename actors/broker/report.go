package broker

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// report provides the node's status to the HTTP listener. It reads only published values, so any goroutine
// may use it.
type report struct {
	node    int32
	begun   time.Time
	current *metadata.Current
	table   *partition.Table
	leaders *partition.Leaders
	peers   atomic.Pointer[link.Peers] // nil in a cluster of one
	static  map[string]string          // configs of the configuration file, by Kafka's names
	now     func() time.Time
	tree    func() []kit.Node
	state   atomic.Pointer[reported]
	strays  atomic.Pointer[func() int] // nil until the data directory is open
	space   atomic.Pointer[janitor.Space]
	logs    atomic.Pointer[partitionlog.Shared]
	bucket  atomic.Pointer[error]         // the last upload error; nil while uploads succeed
	backup  atomic.Pointer[backup.Health] // nil on a node without a bucket

	bucketElsewhere atomic.Pointer[time.Time] // when a node with a bucket last asked this one, which has none

	issuerProblems atomic.Pointer[func() []string] // nil without a token issuer

	schemas atomic.Pointer[schemaRegistry] // nil if the schema registry is off

	plan      reconciler.Latest
	removal   ownRemoval
	elections elections
	settings  nodeSettings

	needsPasswords bool // see config.Config.NeedsPasswords
}

// reported has the values that only the actor knows. It is immutable.
type reported struct {
	notReady     error // nil while clients are served
	kafka        string
	connections  func() int          // nil before there can be any
	listConns    func() []conn.Info  // the same
	traffic      func() conn.Traffic // the same
	certMonitors []*certs.Monitor    // of the certificates
}

var errStarting = errors.New("the node is starting")

// Ready returns nil if the node serves Kafka clients and has disk space for producers, and otherwise the
// reason.
func (r *report) Ready() error {
	notReady := r.state.Load().notReady
	if space := r.space.Load(); notReady == nil && space != nil {
		return space.Shortage()
	}
	if waits := r.current.WaitReason(); waits != "" && errors.Is(notReady, errStarting) {
		return fmt.Errorf("%w: %s", notReady, waits)
	}
	return notReady
}

// Tree returns the live actors and the current time.
func (r *report) Tree() ([]kit.Node, time.Time) { return r.tree(), r.now() }

// Status describes the node.
func (r *report) Status() admin.Status {
	state, i := r.state.Load(), r.current.Image()
	status := admin.Status{
		NodeID: r.node, ClusterID: i.ClusterID(), Ready: state.notReady == nil,
		Elections:     r.elections.lastHour(r.now()),
		UptimeSeconds: r.now().Sub(r.begun).Seconds(), Kafka: state.kafka,
		Brokers: len(i.Brokers()), Controller: r.current.Controller(),
		Topics: i.TopicCount(), Partitions: i.PartitionCount(), Build: admin.ReadBuild(),
		Backup: r.backupStatus(i), DamageProblems: r.damageProblems(), Registry: r.schemas.Load().status(r.node),
	}
	for topic := range i.Topics() {
		if topic.Internal() {
			status.InternalTopics++
			status.InternalPartitions += len(topic.Partitions)
		}
	}
	if state.notReady != nil {
		status.NotReady = state.notReady.Error()
	}
	status.DriftProblems = listenerProblems(i.Brokers())
	r.reportDrift(&status)
	if status.Ready && r.lockedOut() {
		status.Warnings = append(status.Warnings, lockedOutWarning)
	}
	status.AccessProblems = append(status.AccessProblems, aclProblems(i.ACLs())...)
	if strays := r.strays.Load(); strays != nil {
		status.Strays = (*strays)()
	}
	if space := r.space.Load(); space != nil {
		status.Disk = admin.Disk{
			Full: space.Low(), FreeBytes: space.Free(), TotalBytes: space.Total(), NeededBytes: space.Needed(),
		}
	}
	if problem := r.bucket.Load(); problem != nil {
		status.BucketProblem = (*problem).Error()
	}
	status.AccessProblems = append(status.AccessProblems, r.tokenIssuerProblems()...)
	if state.connections != nil {
		status.Connections = state.connections()
		traffic := state.traffic()
		status.Traffic = admin.Traffic{
			BytesIn: traffic.BytesIn, BytesOut: traffic.BytesOut, Requests: traffic.Requests,
			Writes: traffic.Writes, WritingSeconds: traffic.Writing.Seconds(),
		}
	}
	reportCertificates(&status, state.certMonitors)
	r.table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			count(&status, replica)
		}
		return true
	})
	return status
}

func count(status *admin.Status, replica *partition.Replica) {
	if replica == nil {
		return
	}
	status.Replicas++
	switch {
	case replica.Leadership().Ready:
		status.Leaders++
	case replica.Offline():
		status.Offline++
	}
}
