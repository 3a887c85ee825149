package broker

import (
	"context"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/remotefetch"
	"github.com/chronik-go/chronik/actors/partition/tier"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Names of the children that only a node with a bucket has.
const (
	nameTier        = "tier"
	nameRemoteFetch = "recall"
	nameBackup      = "backup"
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

	readProblem atomic.Pointer[error] // the last remote fetch error; nil while fetches succeed
}

// openRemote prepares the bucket and its cache, if remote.url is set. It sends no request, so a node can
// start while the bucket is unreachable.
func (a *Actor) openRemote(c *kit.Context) error {
	settings := &a.options.Config.Remote
	if settings.URL == "" {
		return nil
	}
	opened, err := bucket.Open(bucket.Options{
		URL: settings.URL, Endpoint: settings.Endpoint, Region: settings.Region, AccessKey: settings.AccessKey,
		SecretKey: settings.SecretKey, CA: settings.CA, Role: settings.Role, FS: a.options.FS,
		Addressing: settings.Addressing, Encryption: settings.Encryption, KMSKeyID: settings.KMSKeyID,
		Count: tier.Counter(a.options.registry),
	})
	if err != nil {
		return err
	}
	current, table, fetcher := a.current, a.table, c.Self().Child(nameRemoteFetch)
	a.remote = &remote{prefix: archive.NewPrefix(opened,
		func() string { return current.Image().ClusterID() }, func() bool { return hasRemoteSegments(table) })}
	a.remote.prefix.RecordOwnershipIn(a.options.FS, a.storage.Dir.Path(ownershipFile))
	a.remote.backups, a.remote.metrics = jobs.NewStore(a.remote.prefix), backup.NewMetrics(a.options.registry)
	a.report.backup.Store(new(backup.Health))
	a.handles.Cache, err = partitionlog.OpenPartCache(a.options.FS, a.storage.Dir.Path(cacheDir),
		int64(settings.CacheBytes), kit.Random.Uint32(), a.handles.Handles,
		func(r *partitionlog.RemoteFetch) { fetcher.Tell(r) })
	return err
}

// closeRemote closes the connections to the bucket after the children have stopped. They would otherwise
// leak in a program that embeds the node.
func (a *Actor) closeRemote() {
	if a.remote != nil {
		a.remote.prefix.Bucket().Rest()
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

// remoteChildren returns the names of the children that work with the bucket.
func (a *Actor) remoteChildren() []string {
	if a.remote == nil {
		return nil
	}
	return []string{nameRemoteFetch, nameTier, nameBackup}
}

func (a *Actor) remoteFetchSpec() kit.Spec {
	return remotefetch.Spec(remotefetch.Options{
		Table:  a.table,
		Prefix: a.remote.prefix, Cache: a.handles.Cache, Metrics: a.options.registry, Log: a.options.Log,
		Problem: &a.remote.readProblem,
	})
}

func (a *Actor) tierSpec() kit.Spec {
	settings, current, backups := &a.options.Config, a.current, a.remote.backups
	return tier.Spec(tier.Options{
		Prefix: a.remote.prefix, Table: a.table, Janitor: a.storage.Janitor, Image: current.Image,
		IsController: func() bool { return current.Controller() == settings.NodeID },
		Baseline:     backups.Baseline,
		Keeps: func(ctx context.Context, id [16]byte) (bool, error) {
			return backups.Keeps(ctx, current.Image(), id)
		},
		Lag: settings.Remote.Lag, Grace: settings.Remote.Grace, Problem: &a.report.bucket,
		Metrics: a.options.registry, Log: a.options.Log,
	})
}
