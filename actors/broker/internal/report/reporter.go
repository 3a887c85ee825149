package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// Sources are the parts of a node that a Reporter reads. The node sets those of the second group once its
// data directory is open, which is before anybody asks for a report.
type Sources struct {
	Now       func() time.Time
	Current   *metadata.Current
	Table     *partition.Table
	Leaders   *partition.Leaders
	IsOffline func(group wal.GroupID, replica uint64) bool
	Static    map[string]string // configs of the configuration file, by Kafka's names
	// StartQueue asks for the share-partition of a work queue, which counts its jobs.
	StartQueue func(replica *partition.Replica, group string)

	Peers          *link.Peers // nil on a standalone node
	Health         *health.Monitor
	Policy         *policy.View
	Shards         *shard.Set
	Mirrors        *progress.Board
	Account        *capacity.Account
	DropAbandoned  func()                                 // frees what clients have left in the account
	IssuerProblems func() []string                        // nil without a token issuer
	LDAPProblems   func() []string                        // may be nil
	Kerberos       login.Kerberos                         // nil without a keytab
	Registry       func(node int32) *admin.RegistryStatus // nil if the schema registry is off
	Schemas        iter.Seq2[string, capacity.Amount]     // the footprint of that registry, or nil
}

// Reporter describes a node and its cluster. It reads only published values, so any goroutine may use it.
type Reporter struct {
	Sources
	Recopies   raftactor.Recopies
	Compaction cleaner.Backlogs
	Moves      *mover.Table // nil until the shards are open

	Events        *events.Recorder
	Node          int32
	Begun         time.Time
	UploadProblem atomic.Pointer[error]         // the last upload error; nil while uploads succeed
	Backup        atomic.Pointer[backup.Health] // nil on a node without a bucket
	Plan          reconciler.Latest
	Elections     Elections
	Tenants       *quota.Tenants

	state           atomic.Pointer[State]
	adminURL        atomic.Value
	exchange        exchange
	problems        problemWatch
	metadata        metadataWatch
	losses          pendingLosses
	warnings        sightings
	otherClusters   sightings // see noteOtherCluster
	copy            copyCheck
	transactions    openTransactions
	shareAlarms     atomic.Pointer[[]admin.Alarm] // see observeShares
	keptFolders     atomic.Pointer[string]        // see FindKeptFolders
	bucketElsewhere atomic.Pointer[time.Time]     // when a node with a bucket last asked this one
	needsPasswords  bool                          // see config.Config.NeedsPasswords
	namesOthers     bool                          // [[peers]] or join names other nodes
}

// State has the values that only the root actor knows.
type State struct {
	NotReady     error // nil while clients are served
	Kafka        string
	Connections  *conn.Metrics // nil before there can be any
	Certificates []*certs.Monitor
}

// ErrStarting is the reason why a node is not ready during its startup.
var ErrStarting = errors.New("the node is starting")

// New returns the Reporter of a node that starts now.
func New(settings *config.Config, sources Sources) *Reporter {
	r := &Reporter{
		Sources: sources, Node: settings.NodeID, Begun: sources.Now(), needsPasswords: settings.NeedsPasswords(),
		namesOthers: len(settings.Peers) > 1 || settings.Join != "",
	}
	r.transactions.maxTimeout = settings.Transactions.MaxTime
	r.Publish(State{NotReady: ErrStarting})
	return r
}

// Publish replaces the state.
func (r *Reporter) Publish(state State) {
	if state.NotReady == nil && errors.Is(r.state.Load().NotReady, ErrStarting) {
		r.metadata.served.Store(r.Current.Image())
	}
	r.state.Store(&state)
	r.ShareSoon()
}

// SetAdminAddress tells joining nodes and the command line where the admin API is.
func (r *Reporter) SetAdminAddress(address net.Addr, encrypted bool) {
	scheme := "http://"
	if encrypted {
		scheme = "https://"
	}
	r.adminURL.Store(scheme + address.String())
}

// AdminURL returns the URL of the admin API, or "" until the HTTP listener is bound.
func (r *Reporter) AdminURL() string {
	url, _ := r.adminURL.Load().(string)
	return url
}

// Ready returns nil if the node serves Kafka clients, is healthy enough for them and has a disk with space
// for producers, and otherwise the reason.
func (r *Reporter) Ready() error {
	notReady := r.state.Load().NotReady
	if notReady == nil {
		return cmp.Or(r.Policy.State().NotReady(), admin.CheckFit(r.Health.View().Own()), r.Shards.Shortage())
	}
	if waits := r.Current.WaitReason(); waits != "" && errors.Is(notReady, ErrStarting) {
		return fmt.Errorf("%w: %s", notReady, waits)
	}
	return notReady
}

// IsStarting reports whether the node has yet to catch up with the metadata.
func (r *Reporter) IsStarting() bool { return errors.Is(r.Ready(), ErrStarting) }

// Status describes the node.
func (r *Reporter) Status() admin.Status {
	status := r.statusWithoutTraffic()
	if connections := r.state.Load().Connections; connections != nil {
		traffic := connections.Traffic()
		status.Traffic = admin.Traffic{
			BytesIn: traffic.BytesIn, BytesOut: traffic.BytesOut, Requests: traffic.Requests,
			Writes: traffic.Writes, WritingSeconds: traffic.Writing.Seconds(),
		}
	}
	return status
}

// statusWithoutTraffic has all that a diagnosis needs. Adding up the traffic would double its cost.
func (r *Reporter) statusWithoutTraffic() admin.Status {
	state, i := r.state.Load(), r.Current.Image()
	status := admin.Status{
		NodeID: r.Node, ClusterID: i.ClusterID(),
		Elections:     r.Elections.lastHour(r.Now()),
		UptimeSeconds: r.Now().Sub(r.Begun).Seconds(), Kafka: state.Kafka,
		Brokers: len(i.Brokers()), Controller: r.Controller(),
		Topics: i.TopicCount(), Partitions: i.PartitionCount(), Build: admin.ReadBuild(),
		Backup: r.backupStatus(i), Health: r.Health.View().Nodes,
		Disk: r.capacity(), Disks: r.disks(), PinnedReplicas: r.pinnedReplicas(),
	}
	if r.Registry != nil {
		status.Registry = r.Registry(r.Node)
	}
	for topic := range i.Topics() {
		if topic.Internal() {
			status.InternalTopics++
			status.InternalPartitions += len(topic.Partitions)
		}
	}
	status.SetReady(r.Ready())
	status.Losses, status.LossesOmitted = image.Losses(i)
	drift, warnings := r.Policy.State().Report(i)
	status.Reported = append(r.nodeAlarms(), r.clusterAlarms(i, drift)...)
	status.Warnings = slices.Concat(r.Policy.Config().AdminWarnings(), warnings, progress.Warnings(i),
		r.warnings.list(r.Now()), liftedGuards(i), r.Policy.Config().PeerTLSWarnings())
	r.addPeerFindings(&status, i)
	if state.NotReady == nil && r.LockedOut() {
		status.Warnings = append(status.Warnings, LockedOutWarning)
	}
	if state.NotReady == nil && r.namesOthers && r.hasAlwaysRunAlone() {
		status.Warnings = append(status.Warnings, fmt.Sprintf(aloneWarning, r.Node))
	}
	if problem := r.UploadProblem.Load(); problem != nil {
		status.BucketProblem = (*problem).Error()
	}
	if state.Connections != nil {
		status.Connections = state.Connections.Open()
	}
	reportCertificates(&status, state.Certificates)
	r.countReplicas(&status)
	return status
}

func (r *Reporter) countReplicas(status *admin.Status) {
	r.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			count(status, replica)
		}
		return true
	})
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

// Clients lists the open connections.
func (r *Reporter) Clients() []admin.Client {
	clients := []admin.Client{}
	for _, info := range r.connections() {
		clients = append(clients, describeConnection(info))
	}
	return clients
}

// Kill closes the selected connections and returns them.
func (r *Reporter) Kill(ctx context.Context, selection admin.KillClients) ([]admin.Client, error) {
	clients := []admin.Client{}
	var selected []conn.Info
	for _, info := range r.connections() {
		if client := describeConnection(info); selection.Matches(client) {
			clients, selected = append(clients, client), append(selected, info)
		}
	}
	return clients, conn.Kill(ctx, selected)
}

func (r *Reporter) connections() []conn.Info {
	if metrics := r.state.Load().Connections; metrics != nil {
		return metrics.Connections()
	}
	return nil
}

func describeConnection(info conn.Info) admin.Client {
	return admin.Client{
		Software: info.Software, Version: info.SoftwareVersion, ClientID: info.ID, User: info.Principal,
		Address: info.Address, Listener: info.Listener, Since: info.Since,
		Requests: info.Requests, BytesIn: info.BytesIn, BytesOut: info.BytesOut,
	}
}

// Config describes the settings that the node applies, for the admin API.
func (r *Reporter) Config() admin.NodeConfig {
	state, shared := r.Policy.State(), map[string]string{}
	for _, entry := range state.Entries(r.Current.Image()) {
		if entry.Kafka != "" && entry.Origin != policy.FromDefault { // State.Config lacks dynamic configs.
			shared[entry.Key] = entry.Value
		}
	}
	standalone := config.Default()
	_, _ = standalone.Complete() // The defaults are valid.
	known, defaults := config.Settings(), standalone.Values()
	described := admin.NodeConfig{NodeID: r.Node}
	for i, value := range state.Config.Values() {
		setting := admin.Setting{Key: value.Key, Value: cmp.Or(shared[value.Key], value.Text), Changed: true}
		if i < len(known) { // The entries of lists follow, which have no defaults.
			setting.Default, setting.Help = known[i].Default, known[i].Help
			setting.Changed = setting.Value != defaults[i].Text
		}
		if shared[value.Key] == "" && state.Config.GrowsWithCluster(value.Key) { // It is only a lower bound.
			setting.Value, setting.Changed = setting.Default, false
		}
		described.Settings = append(described.Settings, setting)
	}
	return described
}

// Elections counts the partition leader changes of the cluster in each minute of the last hour. One
// goroutine writes it, and any goroutine may read it.
type Elections struct {
	minutes [60]atomic.Uint64 // the minute since 1970 in the upper half, the count in the lower
}

// Note counts a leader change.
func (e *Elections) Note(now time.Time) {
	minute := uint64(now.Unix() / 60)
	slot := &e.minutes[minute%uint64(len(e.minutes))]
	if slot.Load()>>32 != minute {
		slot.Store(minute << 32)
	}
	slot.Add(1)
}

// lastHour returns the number of leader changes in the hour before now.
func (e *Elections) lastHour(now time.Time) int {
	minute, sum := uint64(now.Unix()/60), 0
	for i := range e.minutes {
		if slot := e.minutes[i].Load(); slot>>32+uint64(len(e.minutes)) > minute {
			sum += int(uint32(slot))
		}
	}
	return sum
}
