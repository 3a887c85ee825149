package jobs

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/backup/manifest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// retaining are the configs of a topic that decide how long its records stay.
var retaining = []string{
	kafkaconfig.CleanupPolicy, kafkaconfig.RetentionBytes, kafkaconfig.RetentionMillis,
	kafkaconfig.LocalRetentionBytes, kafkaconfig.LocalRetentionMillis,
}

// Backup writes a backup, and removes old ones.
func (n *Node) Backup(ctx context.Context, tell Progress) (*Written, error) {
	tell("reading the backup before", 0, 0)
	claim, err := n.Store.claim(ctx)
	if err != nil {
		return nil, err
	}
	before, err := n.previous(ctx, claim)
	if err != nil {
		return nil, err
	}
	folders, err := archive.TopicNames(ctx, n.Store.place.Bucket(), claim)
	if err != nil {
		return nil, err
	}
	m, err := n.collect(ctx, folders, before, tell)
	if err != nil {
		return nil, err
	}
	data, err := manifest.Encode(m)
	if err != nil {
		return nil, err
	}
	tell("writing the backup", 0, 0)
	all, err := n.Store.put(ctx, data)
	if err != nil {
		return nil, err
	}
	written := &Written{Bucket: n.Store.String(), Summary: summaryOf(all[0], m)}
	if err := n.Store.prune(ctx, all, restoredFrom(n.Env.Image())); err != nil {
		written.NotPruned = err.Error()
	}
	return written, nil
}

// previous returns the newest backup that can be read, an empty one if there is none.
func (n *Node) previous(ctx context.Context, claim archive.Claim) (*manifest.Manifest, error) {
	all, err := n.Store.list(ctx, claim)
	if err != nil {
		return nil, err
	}
	for {
		_, m, skipped, err := n.Store.newest(ctx, all)
		switch {
		case errors.Is(err, manifest.ErrNewer): // a node that is upgraded already has written it
			all = all[len(skipped)+1:]
		case m == nil:
			return new(manifest.Manifest), err
		default:
			return m, nil
		}
	}
}

// restoredFrom returns the objects of the backups that topics were restored from.
func restoredFrom(i *image.Image) map[string]bool {
	objects := map[string]bool{}
	for topic := range i.Topics() {
		if object := topic.Configs[kafkaconfig.RemoteRestored]; object != "" {
			objects[object] = true
		}
	}
	return objects
}

// collect asks the cluster for all that a backup has.
func (n *Node) collect(ctx context.Context, folders []archive.TopicFolder, before *manifest.Manifest,
	tell Progress,
) (*manifest.Manifest, error) {
	i, err := n.current(ctx)
	if err != nil {
		return nil, err
	}
	m := settingsOf(i)
	m.Time = n.Env.Now().UTC()
	for _, one := range folders {
		if i.TopicByID(one.ID) == nil {
			m.Deleted = append(m.Deleted, one.ID)
		}
	}
	tell("asking groups", 0, 0)
	if m.Groups, m.Unlisted, err = n.positions(ctx, i, before); err != nil {
		return nil, err
	}
	topics := slices.DeleteFunc(slices.Collect(i.Topics()), (*image.Topic).Internal)
	extents, earlier := extentsOf(topics), before.TopicsByID()
	total := len(extents)
	if _, err := n.measure(ctx, extents, askTime, func(done int) {
		tell("asking partitions", done, total)
	}); err != nil {
		return nil, err
	}
	for _, topic := range topics {
		kept := n.topicOf(i, topic)
		for _, one := range extents[:len(topic.Partitions)] {
			p := manifest.Partition{Start: one.start, End: one.end}
			if one.err != nil {
				p = earlier[kept.ID].Partition(one.index)
				p.Carried = true
			}
			kept.Partitions = append(kept.Partitions, p)
		}
		m.Topics, extents = append(m.Topics, kept), extents[len(topic.Partitions):]
	}
	return m, nil
}

// topicOf returns a topic without its partitions.
func (n *Node) topicOf(i *image.Image, topic *image.Topic) manifest.Topic {
	layers := n.Env.Layers(i, topic)
	kept := manifest.Topic{
		Name: topic.Name, ID: manifest.TopicID(topic.ID), Configs: maps.Clone(topic.Configs),
		Tiered: kafkaconfig.IsTiered(topic.Configs), Inherited: manifest.Configs{},
	}
	delete(kept.Configs, kafkaconfig.RemoteRestored)
	for _, p := range topic.Partitions {
		kept.Copies = max(kept.Copies, len(p.Target()))
	}
	for _, name := range retaining {
		local := name == kafkaconfig.LocalRetentionBytes || name == kafkaconfig.LocalRetentionMillis
		if _, own := topic.Configs[name]; !own && (kept.Tiered || !local) {
			kept.Inherited[name] = layers.TopicValue(name)
		}
	}
	return kept
}

// List reads all backups, whoever owns them.
func (n *Node) List(ctx context.Context) (*Listing, error) {
	listing := &Listing{Bucket: n.Store.String(), Backups: []Summary{}}
	claim, err := n.Store.place.Look(ctx)
	if errors.Is(err, archive.ErrEmpty) {
		return listing, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := n.Store.list(ctx, claim)
	if err != nil {
		return nil, err
	}
	for _, one := range all { // not at once: each may be large
		m, err := n.Store.open(ctx, one)
		switch {
		case err == nil:
			listing.Backups = append(listing.Backups, summaryOf(one, m))
		case errors.Is(err, manifest.ErrDamaged) || errors.Is(err, manifest.ErrNewer):
			listing.Backups = append(listing.Backups,
				Summary{Name: one.name.String(), Bytes: one.Bytes, Problem: err.Error()})
		case !errors.Is(err, bucket.ErrMissing):
			return nil, err
		}
	}
	return listing, nil
}
