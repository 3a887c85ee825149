package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// ErrIncomplete is in the error of a restore of a whole cluster that has failed after its plan was accepted.
var ErrIncomplete = errors.New("restore is not complete")

// RestoreOptions selects what to restore, and from which backup.
type RestoreOptions struct {
	From         string // URL of the bucket, which has to be that of this node; may be empty with Topics
	Backup       string // a name, None, or "" for the newest
	DryRun       bool   // only plan
	AllowMissing bool   // go on without the records of objects that cannot be used
	// AllowUncovered accepts empty topics whose records the backup never covered, and waives no check.
	AllowUncovered bool

	TakeOver   bool // take the bucket although its owner still writes
	Rehearse   bool // restore the cluster, and change nothing in the bucket
	BucketOnly bool // take the bucket, and restore nothing

	// Tiered storage has records from after the backup. Consistent leaves them out, and Newest restores them.
	// Without either, a topic gets them unless some are in transactions.
	Consistent, Newest bool

	Topics []string  // restore only these, into a running cluster
	As     string    // the new name of the one topic; "": its old one
	Until  time.Time // leave out later records; zero: none
}

// Check refuses options that contradict each other.
func (o RestoreOptions) Check() error {
	choosesRecords := o.Backup != "" || o.Consistent || o.Newest || !o.Until.IsZero() || o.AllowMissing ||
		o.AllowUncovered
	switch {
	case o.Consistent && (o.Newest || !o.Until.IsZero()):
		return errors.New("--consistent goes with neither --newest nor --until")
	case len(o.Topics) > 0 && (o.TakeOver || o.Rehearse || o.BucketOnly):
		return errors.New("--topic leaves the bucket to its owner, so it goes with none of --take-over, " +
			"--rehearse and --bucket-only")
	case o.Rehearse && (o.TakeOver || o.BucketOnly):
		return errors.New("--rehearse leaves the bucket to its owner, so it goes with neither --take-over nor " +
			"--bucket-only")
	case o.BucketOnly && choosesRecords:
		return errors.New("--bucket-only restores nothing, so it takes no flag that chooses records")
	}
	return nil
}

// restore is the state of one attempt at a restore.
type restore struct {
	*Node
	opts      RestoreOptions
	whole     bool // It restores a cluster, and not single topics.
	copies    bool // It copies tiered records, and adopts no segments.
	refusal   refusal
	progress  Progress
	ownership archive.Ownership
	backup    *manifest.Manifest // empty if none is used
	report    *Report
	firstUser firstUserPlan
	tenants   tenants.Set // those of the backup that come back

	inventories []*inventory // of all partitions of the report, in their order
	cuts        sync.Map     // the results of firstLater, since backups share most of their objects
	counted     sync.Map     // the results of countNewer by segment, since a restore is planned twice

	keptSince map[*inventory]int64 // the oldest timestamp within retention.ms, where that is limited

	schemas []chunks.SchemaChunk // of the registry's topic, which may continue its records in the backup
}

func (n *Node) newRestore(ctx context.Context, opts RestoreOptions, progress Progress) (*restore, error) {
	if name, is := manifest.ParseName(opts.Backup); is {
		opts.Backup = name.String()
	}
	opts.Until = opts.Until.Truncate(time.Millisecond)
	ownership, err := n.Store.prefix.ReadOwnership(ctx)
	report := &Report{Bucket: n.Store.String(), Notes: []string{}}
	return &restore{
		Node: n, opts: opts, progress: progress, ownership: ownership, report: report,
		copies:  len(opts.Topics) > 0 || opts.Rehearse || !opts.Until.IsZero(),
		refusal: refusal{accepting: opts}, backup: new(manifest.Manifest),
	}, err
}

// Restore restores single topics, or the whole cluster that owns the bucket. It resumes an interrupted
// restore. If this cluster has already been restored, it only returns the stored report.
func (n *Node) Restore(ctx context.Context, opts RestoreOptions, progress Progress) (*Report, error) {
	if err := opts.Check(); err != nil {
		return nil, err
	}
	if opts.From != "" {
		if err := n.checkURL(opts.From); err != nil {
			return nil, err
		}
	}
	r, err := n.newRestore(ctx, opts, progress)
	if err != nil {
		return nil, err
	}
	if len(opts.Topics) > 0 {
		defer r.recordDamage(ctx)
		return r.restoreTopics(ctx)
	}
	r.whole, r.report.State = true, Interrupted
	switch {
	case r.ownsBucket() && opts.BucketOnly:
		r.report.State, r.report.Topics = Earlier, []*Topic{}
		return r.report, nil
	case r.ownsBucket() && r.copies:
		return nil, fmt.Errorf("%s belongs to this cluster; --rehearse and --until need a new one, or --topic",
			r.Store)
	case r.ownsBucket():
		return r.earlier(ctx)
	case !r.isOwner():
		r.report.State, r.report.Former = Planned, r.ownership.Cluster
	}
	if opts.BucketOnly {
		return r.restoreBucketOnly(ctx)
	}
	switch err = r.plan(ctx); {
	case err != nil || opts.DryRun:
	case r.copies:
		err = r.runCopying(ctx)
	default:
		if err = r.run(ctx); err != nil {
			err = errResumable(err)
		}
	}
	return r.report, err
}

// errResumable puts the cause last, since it may end with a command.
func errResumable(cause error) error {
	return fmt.Errorf("the %w; repeat the command to go on with it, or delete all topics to begin anew with "+
		"another backup: %w", ErrIncomplete, cause)
}

// adoptsSegments reports whether tiered topics keep their segments where they are.
func (r *restore) adoptsSegments() bool { return r.whole && !r.copies }

// checkURL refuses another bucket than that of this node: records stay where they are, so all nodes must have
// it in their configuration.
func (n *Node) checkURL(from string) error {
	wanted, err := bucket.NormalURL(from)
	if err != nil {
		return err
	}
	if wanted != n.Store.String() {
		return fmt.Errorf("this node has remote.url = %q; to restore from another bucket, set remote.url = %q "+
			"on all nodes and restart them", n.Store.String(), wanted)
	}
	return nil
}

func (r *restore) run(ctx context.Context) error {
	if r.report.State == Planned {
		if err := inOrder(ctx, r.takeOver, r.plan); err != nil {
			return err
		}
	}
	return inOrder(ctx, r.recordChoice, r.skipSchemaIDs,
		r.restoreAccess, r.restoreTenants, r.restorePolicy, r.suspendRetention, r.createTopics, r.restoreTenants,
		r.restoreConfigs, r.loadRecords, r.openTopics, r.awaitPartitions, r.commitConsumerGroups,
		r.commitShareGroups, r.settle)
}

func (r *restore) restoreAccess(ctx context.Context) error {
	i := r.Env.Image()
	defaults := controller.AlterConfig{
		AllBrokers: true, Changes: lacking(defaultsOf(r.backup, i), i.DefaultConfigs()),
	}
	changes := append(accessChanges(r.backup, i), change{what: "the configs of all brokers", request: defaults})
	if err := r.apply(ctx, "restoring users, ACLs and quotas", changes); err != nil {
		return err
	}
	return r.restoreFirstUser(ctx)
}

// restoreConfigs comes after the topics, since configs of groups may name some.
func (r *restore) restoreConfigs(ctx context.Context) error {
	return r.apply(ctx, "restoring configs", configChanges(r.backup, r.Env.Image()))
}

func (r *restore) createTopics(ctx context.Context) error {
	r.noteOldEpochs()
	topics := r.report.Topics
	done := r.progress.counter("creating topics", len(topics))
	return each(ctx, len(topics), func(ctx context.Context, i int) error {
		defer done()
		if err := r.createTopic(ctx, topics[i]); err != nil {
			return fmt.Errorf("create topic %s: %w", topics[i].Name, err)
		}
		return nil
	})
}

// createTopic makes a topic, or the partitions that it lacks. The controller refuses what is there already,
// be it from an attempt whose answer was lost or from a restore at another node; only the image says what is
// done.
func (r *restore) createTopic(ctx context.Context, topic *Topic) error {
	id, wanted := image.TopicID(topic.ID), int32(len(topic.Partitions))
	for {
		var request any
		has := r.partitionsOf(id)
		switch count := min(wanted, has+controller.MaxPartitions); {
		case has >= wanted:
			return nil
		case has > 0:
			request = controller.CreatePartitions{Topic: topic.Name, Count: count}
		default:
			create := controller.CreateTopic{
				Name: topic.Name, ID: id, Partitions: count, ReplicationFactor: int16(topic.Copies),
				Configs: r.copyConfigs(topic),
			}
			for name, value := range topic.configs {
				create.Configs[name] = &value
			}
			request = create
		}
		refused := r.submitWithRetry(ctx, request)
		code := protocol.CodeOf(refused)
		if code == protocol.TopicAlreadyExists || code == protocol.InvalidPartitions {
			if _, err := r.current(ctx); err != nil {
				return err
			}
		}
		if refused != nil && r.partitionsOf(id) == has {
			return refused
		}
	}
}

func (n *Node) partitionsOf(id image.TopicID) int32 {
	if topic := n.Env.Image().TopicByID(id); topic != nil {
		return int32(len(topic.Partitions))
	}
	return 0
}

// awaitPartitions waits until all partitions have adopted their remote segments and serve ListOffsets, and
// adds their offsets to the report.
func (r *restore) awaitPartitions(ctx context.Context) error {
	var all []*extent
	for _, one := range r.report.Topics {
		topic := r.Env.Image().TopicByID(image.TopicID(one.ID))
		if topic == nil {
			return fmt.Errorf("topic %s was deleted meanwhile", one.Name)
		}
		all = append(all, extentsOf([]*image.Topic{topic})[:len(one.Partitions)]...)
	}
	left, err := r.askLeaders(ctx, all, stallTimeout, r.measureAt, func(done int) {
		r.progress("waiting for partitions", done, len(all))
	})
	if err == nil && len(left) == 0 {
		left, err = r.askLeaders(ctx, all, stallTimeout, r.describeAt, func(int) {})
	}
	if err != nil {
		return err
	}
	if len(left) > 0 {
		return fmt.Errorf("%d partitions are not ready, and the logs of their leaders say why; the first is "+
			"%s-%d: %w", len(left), left[0].topic.Name, left[0].index, left[0].err)
	}
	r.summarize(all)
	return nil
}

// settle stores the report and marks the restore as complete. If two attempts race, the first report is kept.
func (r *restore) settle(ctx context.Context) error {
	r.progress("finishing", 0, 0)
	if _, err := r.Store.prefix.Confirm(ctx); err != nil {
		return err
	}
	r.report.State = Restored
	text, err := json.Marshal(r.report)
	if err != nil {
		return err
	}
	err = r.Store.prefix.Bucket().Put(ctx, r.reportObject(), bucket.BodyOf(text))
	if err != nil && !errors.Is(err, bucket.ErrExists) {
		return err
	}
	return r.Store.prefix.Settle(ctx, r.ownership)
}

func (r *restore) reportObject() string {
	return fmt.Sprintf("%s/%d-report.json", r.ownership.Backups(), r.ownership.Owner)
}

// earlier returns the report of the restore that made this cluster the owner.
func (r *restore) earlier(ctx context.Context) (*Report, error) {
	if r.ownership.Owner == 1 {
		return nil, fmt.Errorf("%s has never belonged to another cluster than this one, so there is nothing to "+
			"restore; a restore needs a new cluster with the remote.url of the old one, or --topic", r.Store)
	}
	text, err := r.Store.prefix.Bucket().Read(ctx, r.reportObject(), manifest.MaxBytes)
	report := new(Report)
	if err == nil {
		err = json.Unmarshal(text, report)
	}
	if err != nil {
		return nil, fmt.Errorf("this cluster is restored from %s already, but the report cannot be read: %w",
			r.Store, err)
	}
	if report.Backup == nil && len(report.Topics) == 0 && len(report.Notes) == 0 {
		return nil, fmt.Errorf("this cluster has taken %s over with --bucket-only; a restore needs a new cluster "+
			"and the --backup of the old one, or --topic", r.Store)
	}
	report.State = Earlier
	return report, nil
}

// note adds a sentence to the report. It is not safe for concurrent use.
func (r *restore) note(format string, values ...any) {
	r.report.Notes = append(r.report.Notes, fmt.Sprintf(format, values...))
}

// noteNames adds a sentence about some names, unless there are none. The format has one %s for them.
func (r *restore) noteNames(names []string, format string) {
	if len(names) > 0 {
		r.note(format, named(names))
	}
}
