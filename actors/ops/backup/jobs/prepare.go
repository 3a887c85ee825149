package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// plan finds out what the restore will do, and whether it may. It changes nothing.
func (r *restore) plan(ctx context.Context) error {
	r.progress("reading the backup", 0, 0)
	i, err := r.awaitAllNodes(ctx)
	if err != nil {
		return err
	}
	if err := r.checkCluster(i); err != nil {
		return err
	}
	wanted, err := r.wanted(ctx, i)
	if err != nil {
		return err
	}
	p := r.newPlanner(i)
	skipped, err := r.choose(ctx, wanted, p)
	if err != nil {
		return err
	}
	if len(skipped) > 0 {
		r.refusal.addFallback(path.Base(p.object), skipped[0])
	}
	if err := r.addDeletedSince(ctx, p); err != nil {
		return err
	}
	if err := r.planPolicy(ctx, p); err != nil {
		return err
	}
	if err := r.planSchemas(ctx, p); err != nil {
		return err
	}
	if err := r.planTopics(ctx, p); err != nil {
		return err
	}
	r.setAuditLogAside()
	r.planFirstUser(ctx, i)
	r.noteSettings(i)
	if err := checkTopics(i, r.report.Topics, p.layers); err != nil {
		return err
	}
	if err := r.takeInventory(ctx, r.inventories); err != nil {
		return err
	}
	if err := r.addSchemas(ctx); err != nil {
		return err
	}
	if r.copies {
		if err := r.planCopies(ctx, p.object); err != nil {
			return err
		}
	}
	if err := cmp.Or(r.planTenants(i), r.checkLimits(i, p.layers)); err != nil {
		return err
	}
	if err := r.planOffsetGaps(ctx); err != nil {
		return err
	}
	r.noteExpired(p.layers)
	r.noteCut()
	if err := r.checkOwner(ctx); err != nil {
		return err
	}
	return r.concludePlan()
}

func (r *restore) newPlanner(i *image.Image) *planner {
	layers := r.Env.Layers(i, nil)
	if state := r.Policy.State(); state.IsComplete() { // Otherwise its unlimited retention will not last.
		layers = layers.WithPolicy(state.Static)
	}
	return &planner{image: i, nodes: len(i.Brokers()), layers: layers}
}

// planTopics decides which topics come back from the chosen backup and from tiered storage.
func (r *restore) planTopics(ctx context.Context, p *planner) (err error) {
	if p.folders, err = r.folders(ctx); err != nil {
		return err
	}
	if err := r.dateFolders(ctx, p.folders, p.backup.TopicsByID()); err != nil {
		return err
	}
	p.layers.Default = defaultsOf(p.backup, p.image)
	topics, notes := p.topics()
	r.backup, r.report.Topics, r.inventories = p.backup, append([]*Topic{}, topics...), inventoriesOf(topics...)
	r.report.Notes = append(r.report.Notes, notes...)
	return nil
}

// awaitAllNodes returns the current image once all nodes have registered. The topics of a cluster that is
// still forming would get too few replicas.
func (r *restore) awaitAllNodes(ctx context.Context) (*image.Image, error) {
	for wait := (retrier{limit: requestTimeout}); ; {
		if i, err := r.current(ctx); err != nil || i.AllRegistered() {
			return i, err
		}
		if !wait.pause(ctx) {
			return nil, errors.New("a restore needs all nodes of the cluster to have started; chronik-server " +
				"cluster status shows them")
		}
	}
}

// checkCluster refuses a cluster that is not ready for a restore.
func (r *restore) checkCluster(i *image.Image) error {
	resumes := r.isOwner() || r.copies && len(Pending(i)) > 0
	if own := userTopics(i); len(own) > 0 && !resumes {
		return fmt.Errorf("a restore needs a new cluster, and this one has topics: %s; if clients have made them, "+
			"stop the clients and delete the topics (%s needs deletion.protection=false first). --topic restores "+
			"single topics, and --bucket-only takes the bucket alone", named(own), image.SchemasTopic)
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

// choose reads the backup of a name, or for "" the newest one that is intact. It returns what is wrong with
// those that it has passed over.
func (r *restore) choose(ctx context.Context, wanted string, p *planner) ([]error, error) {
	p.backup, p.object, r.report.Backup, r.report.Notes = new(manifest.Manifest), None, nil, []string{}
	all, err := r.Store.list(ctx, r.ownership)
	if err != nil {
		return nil, err
	}
	which, m, skipped, err := r.open(ctx, all, wanted, p)
	switch {
	case err != nil:
		return nil, err
	case m == nil && len(skipped) > 0 && r.whole:
		return skipped, nil
	case m == nil && len(skipped) > 0:
		return nil, fmt.Errorf("no backup can be read; --backup %s restores the records of tiered topics alone: %w",
			None, skipped[0])
	case m == nil:
		r.note("No backup is used: only tiered topics come back, and no configs, users, ACLs, quotas or " +
			"positions of groups. The highest schema id is unknown too: if you have imported ids above 10,000,000, " +
			"import the highest again before you register a schema.")
		return nil, nil
	}
	for _, problem := range skipped {
		r.note("The older backup %s is used, because %v.", which.name, problem)
	}
	summary := summaryOf(which, m)
	p.backup, p.object, p.owner, r.report.Backup = m, which.Name, which.name.Owner, &summary
	return skipped, nil
}

// wanted returns the name of the backup to use, "" for the newest. Once a restore has created topics it goes
// on with the backup that it began with, since they have their records and offsets from that.
func (r *restore) wanted(ctx context.Context, i *image.Image) (string, error) {
	if r.copies {
		return r.wantedForCopy(ctx, i)
	}
	if !r.isOwner() || len(userTopics(i)) == 0 {
		return r.opts.Backup, nil
	}
	begun, err := r.readChoice(ctx)
	if err != nil {
		return "", err
	}
	for object := range restoredFrom(i) {
		begun = path.Base(object)
	}
	if begun == "" {
		return r.opts.Backup, r.checkNotReturning(ctx, i)
	}
	if r.opts.Backup != "" && r.opts.Backup != begun {
		return "", fmt.Errorf("the restore was begun with --backup %s; finish it with that, or delete all topics "+
			"first", begun)
	}
	return begun, nil
}

func userTopics(i *image.Image) []string {
	return topicNames(i, func(topic *image.Topic) bool { return !topic.Internal() })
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
		return stored{}, nil, nil, r.Store.errNoBackup(wanted)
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
	own := ownUsers(r.backup, i)
	if maps.DeleteFunc(own, func(user string, _ bool) bool { return r.firstUser.replaced[user] }); len(own) > 0 {
		r.note("These users exist here already, and keep their passwords: %s. "+
			"They get the roles and ACLs that the backup has for their names.", named(slices.Sorted(maps.Keys(own))))
	}
	defaults := defaultsOf(r.backup, i)
	var other []string
	for _, name := range slices.Sorted(maps.Keys(r.backup.Defaults)) {
		if value, set := defaults[name]; isRestored(name) && (!set || value != r.backup.Defaults[name]) {
			other = append(other, name)
		}
	}
	r.noteNames(other,
		"These configs of all brokers are set here already, or not valid here, and stay as they are: %s.")
	r.noteNames(unusableACLs(r.backup),
		"These ACLs come back as they were, but match no client; the status says why: %s.")
	if summary := r.report.Backup; summary != nil && !summary.Complete() {
		r.note("Some partitions or groups did not answer when the backup was made, so it may have older offsets " +
			"for them, or none.")
	}
}
