package broker

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/remotefetch"
	"github.com/chronik-go/chronik/actors/partition/tier"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// cacheDir is the directory, within the data directory, that caches remote fetches.
const cacheDir = "remote-cache"

// ownershipFile is the file in the data directory which records that the cluster has taken ownership of a
// directory as its bucket.
const ownershipFile = "remote-claim"

// remote is the node's state for tiered storage (KIP-405) and backups. On a node without a bucket, only the
// first group of fields is set.
type remote struct {
	options *Options
	view    *clusterView
	report  *report.Reporter

	prefix      *archive.Prefix
	cache       *partitionlog.PartCache
	backups     *jobs.Store
	metrics     *backup.Metrics
	node        *jobs.Node            // what the actors tier and backup run their jobs on
	readProblem atomic.Pointer[error] // the last remote fetch error; nil while fetches succeed
}

func (r *remote) hasBucket() bool { return r.prefix != nil }

// open prepares the bucket and its cache, if remote.url is set. It sends no request, so a node can start
// while the bucket is unreachable.
func (r *remote) open(local *nodeStorage, fetcher kit.Address) error {
	settings, dir := &r.options.Config.Remote, local.home.Dir
	if settings.URL == "" {
		return partitionlog.EmptyPartCache(r.options.FS, dir.Path(cacheDir))
	}
	opened, err := bucket.Open(bucket.Options{
		URL: settings.URL, Endpoint: settings.Endpoint, Region: settings.Region, AccessKey: settings.AccessKey,
		SecretKey: settings.SecretKey, CA: settings.CA, Role: settings.Role, FS: r.options.FS,
		Addressing: settings.Addressing, Encryption: settings.Encryption, KMSKeyID: settings.KMSKeyID,
		Count: tier.Counter(r.options.registry), Dial: r.options.DialBucket, SASToken: settings.SASToken,
	})
	if err != nil {
		return err
	}
	view := r.view
	r.prefix = archive.NewPrefix(opened, func() string { return view.current.Image().ClusterID() },
		func() bool { return hasRemoteSegments(view.table) })
	err = r.prefix.UseKeys(archive.KeyOptions{
		File: settings.AgeKeyFile, AcceptPlain: settings.AgeAcceptPlain, FS: r.options.FS,
		Copy: dir.Path(archive.KeyringFile(opened)), Node: view.self,
		MayBegin: func() bool { return view.current.Controller() == view.self && view.policy.State().AllEncrypt() },
	})
	if err != nil {
		return err
	}
	r.prefix.RecordOwnershipIn(r.options.FS, dir.Path(ownershipFile))
	r.prefix.RunAs(view.self, kit.Random.Uint64(), func() bool { return view.current.Controller() >= 0 })
	r.prefix.SuspendRemovalsWhile(func() bool { return view.suspension(dir).Bucket })
	r.prefix.OwnedElsewhere(func() bool { return view.policy.State().Policy.OwnsBucket(view.self) })
	local.home.Scrubber.CheckAlso(r.prefix.ScrubOwnership)
	r.backups, r.metrics = jobs.NewStore(r.prefix), backup.NewMetrics(r.options.registry)
	r.report.Backup.Store(&backup.Health{Unknown: true})
	r.cache, err = partitionlog.OpenPartCache(r.options.FS, dir.Path(cacheDir), int64(settings.CacheBytes),
		kit.Random.Uint32(), local.handles, func(fetch *partitionlog.RemoteFetch) { fetcher.Tell(fetch) })
	for _, options := range local.partitions {
		options.Cache = r.cache
	}
	return err
}

// prepareJobs needs a bucket. peers is nil on a standalone node.
func (r *remote) prepareJobs(env *request.Env, peers *link.Peers) {
	r.node = &jobs.Node{
		Env: env, Store: r.backups, Chunks: chunks.NewLeader(env, r.prefix), Policy: r.view.policy,
		Topics:    func() string { return r.settings().BackupTopics },
		Grace:     func() time.Duration { return r.settings().Grace },
		FirstUser: r.options.Config.Access.First,
		Retention: func() manifest.Retention {
			settings := r.settings()
			return manifest.Retention{
				KeepLast: int(settings.BackupKeepLast), Age: settings.BackupRetention,
				Weeks: int(settings.BackupKeepWeekly), Months: int(settings.BackupKeepMonthly),
			}
		},
	}
	if peers != nil {
		r.node.Link = peers.Link
	}
}

// settings returns the settings that the cluster applies now.
func (r *remote) settings() *config.Remote { return &r.view.policy.Config().Remote }

// close closes the connections to the bucket after the children have stopped. They would otherwise leak in a
// program that embeds the node.
func (r *remote) close() {
	if r.hasBucket() {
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

func (r *remote) fetchSpec() kit.Spec {
	return remotefetch.Spec(remotefetch.Options{
		Table: r.view.table, Prefix: r.prefix, Cache: r.cache, Metrics: r.options.registry, Log: r.options.Log,
		Problem: &r.readProblem, EraseAfter: eraseAfter(r.options),
	})
}

func (r *remote) tierSpec() kit.Spec {
	return tier.Spec(tier.Options{
		Prefix: r.prefix, Table: r.view.table, Image: r.view.current.Image,
		IsController: func() bool { return r.view.current.Controller() == r.view.self },
		Baseline:     r.backups.Baseline, BeforeUpload: r.node.SaveSchemas, Kept: r.node.KeptSegments,
		Lag: func() time.Duration { return r.settings().Lag }, Grace: r.node.Grace,
		Problem: &r.report.UploadProblem, Metrics: r.options.registry, Log: r.options.Log,
	})
}

func (r *remote) backupSpec() kit.Spec {
	return backup.Spec(backup.Options{
		Interval: func() time.Duration { return r.settings().BackupInterval },
		Verification: func() (time.Duration, int64) {
			settings := r.settings()
			return settings.VerifyInterval, int64(settings.VerifyBytes)
		},
		Node: r.node, Metrics: r.metrics, Log: r.options.Log,
		UploadProblem: &r.report.UploadProblem, ReadProblem: &r.readProblem, Health: &r.report.Backup,
	})
}

// backupService returns the address that handles the backup RPCs of other nodes.
func (r *resources) backupService() kit.Address {
	if r.options.Config.Remote.URL == "" {
		return backup.WithoutBucket(r.self, r.report.NoteBucketElsewhere)
	}
	return r.child(nameBackup)
}
