package jobs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/backup/manifest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/storage/archive"
)

// mostPartitions bounds the number of a partition that only the name of a folder tells: one stray folder must
// not make a topic of millions.
const mostPartitions = 100_000

// plan finds out what the restore will do, and whether it may. It changes nothing.
func (r *restore) plan(ctx context.Context) error {
	r.tell("reading the backup", 0, 0)
	i, err := r.current(ctx)
	if err != nil {
		return err
	}
	if err := r.checkCluster(i); err != nil {
		return err
	}
	r.report.Notes = []string{}
	p := planner{image: i, nodes: len(i.Brokers()), layers: r.Env.Layers(i, nil)}
	if err := r.choose(ctx, i, &p); err != nil {
		return err
	}
	if p.folders, err = r.folders(ctx); err != nil {
		return err
	}
	p.layers.Default = defaultsOf(p.backup, i)
	topics, notes := p.topics()
	r.backup, r.report.Topics = p.backup, append([]*Topic{}, topics...)
	r.report.Notes = append(r.report.Notes, notes...)
	r.noteSettings(i)
	return checkTopics(i, topics, p.layers)
}

// checkCluster refuses a cluster that is not ready for a restore.
func (r *restore) checkCluster(i *image.Image) error {
	if !i.Reads(image.RemoteFormat) {
		return errors.New("a restore needs all nodes of the cluster to have started, with this version or a " +
			"newer one; chronik-server cluster status shows them")
	}
	var own []string
	for topic := range i.Topics() {
		if !topic.Internal() {
			own = append(own, topic.Name)
		}
	}
	if len(own) > 0 && r.claim.Cluster != i.ClusterID() {
		return fmt.Errorf("a restore needs a new cluster, and this one has topics: %s; if clients have made them, "+
			"stop the clients and delete the topics", named(own))
	}
	return nil
}

// checkTopics finds out before anything is changed what the controller would refuse: configs, and names that
// clients have taken while a restore was under way.
func checkTopics(i *image.Image, topics []*Topic, layers kafkaconfig.Layers) error {
	var taken []string
	for _, one := range topics {
		if err := kafkaconfig.ValidateTopic(one.configs, nil, layers); err != nil {
			return fmt.Errorf("the configs of topic %s do not fit the defaults of this cluster: %w", one.Name, err)
		}
		name := one.Name
		if other, collides := i.Colliding(name); collides {
			name = other
		}
		if has := i.Topic(name); has != nil && has.ID != image.TopicID(one.ID) {
			taken = append(taken, name)
		}
	}
	if len(taken) > 0 {
		return fmt.Errorf("other topics have the names of those that are to be restored: %s; stop the clients "+
			"that make them, and delete them", named(taken))
	}
	return nil
}

// choose reads the backup that is asked for, or the one that the restore has begun with, or the newest.
func (r *restore) choose(ctx context.Context, i *image.Image, p *planner) error {
	wanted, err := r.wanted(i)
	if err != nil {
		return err
	}
	p.backup, p.object, r.report.Backup = new(manifest.Manifest), None, nil
	all, err := r.Store.list(ctx, r.claim)
	if err != nil {
		return err
	}
	which, m, skipped, err := r.open(ctx, all, wanted, p)
	switch {
	case err != nil:
		return err
	case m == nil && len(skipped) > 0:
		return fmt.Errorf("no backup can be read; --backup %s restores the records alone: %w", None, skipped[0])
	case m == nil:
		r.note("No backup is used: configs, users, ACLs, quotas and the positions of groups do not come back.")
		return nil
	}
	for _, problem := range skipped {
		r.note("The older backup %s is used, because %v.", which.name, problem)
	}
	summary := summaryOf(which, m)
	p.backup, p.object, r.report.Backup = m, which.Name, &summary
	return nil
}

// wanted returns the name of the backup to use, "" for the newest. A restore goes on with the backup that it
// began with, since partitions have taken their start from that.
func (r *restore) wanted(i *image.Image) (string, error) {
	wanted := r.asked.Backup
	if name, is := manifest.ParseName(wanted); is {
		wanted = name.String()
	}
	for object := range restoredFrom(i) {
		begun := path.Base(object)
		if wanted != "" && wanted != begun {
			return "", fmt.Errorf("the restore was begun with --backup %s, and has to be finished with that", begun)
		}
		wanted = begun
	}
	return wanted, nil
}

// open reads the backup of a name, and tells the planner whether it is older than the newest that can be
// read.
func (r *restore) open(ctx context.Context, all []stored, wanted string, p *planner,
) (which stored, m *manifest.Manifest, skipped []error, err error) {
	switch wanted {
	case None:
		return stored{}, nil, nil, nil
	case "":
		return r.Store.newest(ctx, all)
	}
	at := slices.IndexFunc(all, func(one stored) bool { return one.name.String() == wanted })
	if at < 0 {
		return stored{}, nil, nil, fmt.Errorf("%s has no backup %q; chronik-server backup --list shows what it has",
			r.Store, wanted)
	}
	_, newer, _, err := r.Store.newest(ctx, all[:at])
	if p.older = newer != nil || errors.Is(err, manifest.ErrNewer); err != nil && !p.older {
		return stored{}, nil, nil, err
	}
	m, err = r.Store.open(ctx, all[at])
	return all[at], m, nil, err
}

// noteSettings says which settings do not come back as they were.
func (r *restore) noteSettings(i *image.Image) {
	if own := ownUsers(r.backup, i); len(own) > 0 {
		r.note("These users exist here already, and keep their passwords: %s.",
			named(slices.Sorted(maps.Keys(own))))
	}
	defaults := defaultsOf(r.backup, i)
	var other []string
	for _, name := range slices.Sorted(maps.Keys(r.backup.Defaults)) {
		throttles := name == kafkaconfig.LeaderThrottle || name == kafkaconfig.FollowerThrottle
		if value, set := defaults[name]; !throttles && (!set || value != r.backup.Defaults[name]) {
			other = append(other, name)
		}
	}
	if len(other) > 0 {
		r.note("These configs of all brokers are set here already, or not valid here, and stay as they are: %s.",
			named(other))
	}
	if len(r.backup.ACLs) > 0 && !r.Env.Settings.Access.Enforced {
		r.note("This node does not enforce ACLs, so those of the backup have no effect until access.acls is on.")
	}
	if summary := r.report.Backup; summary != nil && !summary.Complete() {
		r.note("Some partitions or groups did not answer when the backup was made, so it may have older offsets " +
			"for them, or none.")
	}
}

// folders returns the topics that have a folder. Unlike archive.Topics it looks into many at once.
func (r *restore) folders(ctx context.Context) ([]archive.TopicFolder, error) {
	b := r.Store.place.Bucket()
	all, err := archive.TopicNames(ctx, b, r.claim)
	if err != nil {
		return nil, err
	}
	done := r.counter("listing topics", len(all))
	return all, each(ctx, len(all), func(ctx context.Context, i int) error {
		defer done()
		return retry(ctx, func() error {
			names, err := b.Folders(ctx, archive.FolderOfTopic(r.claim.Root, all[i].Name, all[i].ID))
			for _, name := range names {
				if index, err := strconv.ParseUint(name, 10, 31); err == nil && index < mostPartitions {
					all[i].Partitions = max(all[i].Partitions, int32(index)+1)
				}
			}
			return err
		})
	})
}

// survey fills in which offsets come back. Live has all partitions of the report in their order, or is nil.
func (r *restore) survey(ctx context.Context, live []*extent) error {
	type place struct {
		topic *Topic
		index int32
	}
	var places []place
	for _, topic := range r.report.Topics {
		for index := range topic.Partitions {
			places = append(places, place{topic, int32(index)})
		}
	}
	done := r.counter("listing partitions", len(places))
	return each(ctx, len(places), func(ctx context.Context, i int) error {
		defer done()
		topic, index := places[i].topic, places[i].index
		var now *extent
		if live != nil {
			now = live[i]
		}
		uploaded, err := r.uploaded(ctx, topic, index)
		topic.Partitions[index] = partitionOf(topic, index, uploaded, now)
		return err
	})
}

// uploaded returns the offsets that earlier owners have left of a partition.
func (r *restore) uploaded(ctx context.Context, topic *Topic, index int32) (ranges []Range, err error) {
	if !topic.Tiered {
		return nil, nil
	}
	var chain []archive.Found
	err = retry(ctx, func() (err error) {
		chain, err = archive.Chain(ctx, r.Store.place.Bucket(), r.claim, topic.Name, topic.ID, index)
		return err
	})
	ours := r.claim.Cluster == r.Env.Image().ClusterID()
	for _, one := range chain {
		if !ours || one.Owner != r.claim.Owner {
			ranges = append(ranges, Range{int64(one.Base), int64(one.End)})
		}
	}
	return ranges, err
}

// retry repeats a look at the bucket for a while: one of thousands may be throttled.
func retry(ctx context.Context, look func() error) error {
	for wait := (patience{limit: bucketTime}); ; {
		if err := look(); err == nil || !wait.pause(ctx) {
			return err
		}
	}
}
