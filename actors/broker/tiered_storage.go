package broker

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/remotefetch"
	"github.com/chronik-go/chronik/actors/partition/tier"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// cacheDir is the directory, within the data directory, that caches remote fetches.
const cacheDir = "remote-cache"

// ownershipFile is the file in the data directory which records that the cluster has taken ownership of a
// directory as its bucket.
const ownershipFile = "remote-claim"

// remote is the node's state for tiered storage (KIP-405) and backups.
type remote struct {
	prefix  *archive.Prefix
	backups *jobs.Store
	metrics *backup.Metrics

	node        *jobs.Node            // see backupNode
	readProblem atomic.Pointer[error] // the last remote fetch error; nil while fetches succeed
}

// openRemote prepares the bucket and its cache, if remote.url is set. It sends no request, so a node can
// start while the bucket is unreachable.
func (r *resources) openRemote() error {
	settings := &r.options.Config.Remote
	if settings.URL == "" {
		return partitionlog.EmptyPartCache(r.options.FS, r.storage.Dir.Path(cacheDir))
	}
	opened, err := bucket.Open(bucket.Options{
		URL: settings.URL, Endpoint: settings.Endpoint, Region: settings.Region, AccessKey: settings.AccessKey,
		SecretKey: settings.SecretKey, CA: settings.CA, Role: settings.Role, FS: r.options.FS,
		Addressing: settings.Addressing, Encryption: settings.Encryption, KMSKeyID: settings.KMSKeyID,
		Count: tier.Counter(r.options.registry),
	})
	if err != nil {
		return err
	}
	current, table, fetcher := r.current, r.table, r.child(nameRemoteFetch)
	r.remote = &remote{prefix: archive.NewPrefix(opened,
		func() string { return current.Image().ClusterID() }, func() bool { return hasRemoteSegments(table) })}
	r.remote.prefix.RecordOwnershipIn(r.options.FS, r.storage.Dir.Path(ownershipFile))
	r.remote.prefix.RunAs(r.options.Config.NodeID, kit.Random.Uint64(),
		func() bool { return current.Controller() >= 0 })
	r.remote.prefix.OwnedElsewhere(func() bool {
		return r.policy.State().Policy.OwnsBucket(r.options.Config.NodeID)
	})
	r.storage.Scrubber.CheckAlso(r.remote.prefix.ScrubOwnership)
	r.remote.backups, r.remote.metrics = jobs.NewStore(r.remote.prefix), backup.NewMetrics(r.options.registry)
	r.report.Backup.Store(new(backup.Health))
	r.handles.Cache, err = partitionlog.OpenPartCache(r.options.FS, r.storage.Dir.Path(cacheDir),
		int64(settings.CacheBytes), kit.Random.Uint32(), r.handles.Handles,
		func(fetch *partitionlog.RemoteFetch) { fetcher.Tell(fetch) })
	for _, options := range r.partitions {
		options.Cache = r.handles.Cache
	}
	return err
}

// close closes the connections to the bucket after the children have stopped. They would otherwise leak in a
// program that embeds the node. The receiver may be nil.
func (r *remote) close() {
	if r != nil {
		r.prefix.Bucket().Rest()
	}
}

// hasRemoteSegments reports whether a replica on this node refers to the bucket.
func hasRemoteSegments(table *partition.Table) (has bool) {
	table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			has = has || replica != nil && replica.View() != nil && len(replica.View().Remote().Segments) > 0
		}
		return !has
	})
	return has
}

func (r *resources) remoteFetchSpec() kit.Spec {
	return remotefetch.Spec(remotefetch.Options{
		Table:  r.table,
		Prefix: r.remote.prefix, Cache: r.handles.Cache, Metrics: r.options.registry, Log: r.options.Log,
		Problem: &r.remote.readProblem, EraseAfter: r.eraseAfter(),
	})
}

func (r *resources) tierSpec() kit.Spec {
	settings, current, backups := &r.options.Config, r.current, r.remote.backups
	return tier.Spec(tier.Options{
		Prefix: r.remote.prefix, Table: r.table, Image: current.Image,
		IsController: func() bool { return current.Controller() == settings.NodeID },
		Baseline:     backups.Baseline, BeforeUpload: r.backupNode().SaveSchemas,
		Kept:    r.backupNode().KeptSegments,
		Lag:     func() time.Duration { return r.policy.Config().Remote.Lag },
		Grace:   func() time.Duration { return r.policy.Config().Remote.Grace },
		Problem: &r.report.UploadProblem, Metrics: r.options.registry, Log: r.options.Log,
	})
}

// backupNode returns what the actors tier and backup run their jobs on.
func (r *resources) backupNode() *jobs.Node {
	if r.remote.node == nil {
		r.remote.node = &jobs.Node{
			Env: r.shared.Env, Store: r.remote.backups, Chunks: chunks.NewLeader(r.shared.Env, r.remote.prefix),
			Topics: func() string { return r.policy.Config().Remote.BackupTopics }, Policy: r.policy,
			Grace:     func() time.Duration { return r.policy.Config().Remote.Grace },
			FirstUser: r.options.Config.Access.First,
			Retention: func() manifest.Retention {
				settings := &r.policy.Config().Remote
				return manifest.Retention{KeepLast: int(settings.BackupKeepLast), Age: settings.BackupRetention}
			},
		}
		if r.peers != nil {
			r.remote.node.Link = r.peers.Link
		}
	}
	return r.remote.node
}

func (r *resources) backupSpec() kit.Spec {
	return backup.Spec(backup.Options{
		Interval: func() time.Duration { return r.policy.Config().Remote.BackupInterval },
		Verification: func() (time.Duration, int64) {
			settings := &r.policy.Config().Remote
			return settings.VerifyInterval, int64(settings.VerifyBytes)
		},
		Node: r.backupNode(), Metrics: r.remote.metrics, Log: r.options.Log,
		UploadProblem: &r.report.UploadProblem, ReadProblem: &r.remote.readProblem, Health: &r.report.Backup,
	})
}

// backupService returns the address that handles the backup RPCs of other nodes.
func (r *resources) backupService() kit.Address {
	if r.options.Config.Remote.URL == "" {
		return backup.WithoutBucket(r.report.Node, r.report.NoteBucketElsewhere)
	}
	return r.child(nameBackup)
}
