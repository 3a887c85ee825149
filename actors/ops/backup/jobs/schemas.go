package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
)

// SaveSchemas has the schemas that were registered so far uploaded, if backups cover them. Tiered storage
// calls it before it uploads records, so that a restore which takes those records finds their schemas.
func (n *Node) SaveSchemas(ctx context.Context) error {
	i := n.Env.Image()
	topic := i.Topic(image.SchemasTopic)
	if topic == nil || isPending(topic) || !n.covers(i, topic) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	p := chunks.Partition{Topic: manifest.TopicID(topic.ID)}
	_, err := n.callLeader(ctx, p, chunks.Request{SaveSchemas: &p}, queryTimeout)
	return err
}

// schemasIn returns the registry's topic in a backup, or nil.
func schemasIn(m *manifest.Manifest) *manifest.Topic {
	at := slices.IndexFunc(m.Topics, func(t manifest.Topic) bool { return t.Name == image.SchemasTopic })
	if at < 0 {
		return nil
	}
	return &m.Topics[at]
}

// addDeletedSchemas notes the registry's former topics, so that their chunks are not taken for those of a
// topic from after the backup. The chunks were listed before the image was read.
func addDeletedSchemas(m *manifest.Manifest, i *image.Image, listed []chunks.SchemaChunk) {
	for _, chunk := range listed {
		if i.TopicByID(image.TopicID(chunk.Topic)) == nil && !slices.Contains(m.Deleted, chunk.Topic) {
			m.Deleted = append(m.Deleted, chunk.Topic)
		}
	}
}

// planSchemas finds the schema chunks that continue the backup. If the registry was first used after the
// backup, it adds an empty topic for them.
func (r *restore) planSchemas(ctx context.Context, p *planner) (err error) {
	if r.schemas = nil; !p.backup.Cut {
		return nil
	}
	listed, err := chunks.ListSchemas(ctx, r.Store.prefix.Bucket(), r.ownership.Root)
	listed = slices.DeleteFunc(listed, func(c chunks.SchemaChunk) bool {
		return c.Owner != p.owner || slices.Contains(p.backup.Deleted, c.Topic)
	})
	if err != nil || len(listed) == 0 {
		return err
	}
	if r.opts.Consistent {
		if topic := schemasIn(p.backup); topic == nil || len(continuing(listed, topic.Partitions[0].Records)) > 0 {
			r.note("Changes of %s from after the backup are left out, so the tiered records that are left out may "+
				"need schemas that the registry lacks. A restore without --consistent has them.", image.SchemasTopic)
		}
		return nil
	}
	if schemasIn(p.backup) == nil {
		last := slices.MaxFunc(listed, func(a, b chunks.SchemaChunk) int {
			return cmp.Compare(a.Sequence, b.Sequence)
		})
		p.backup.Topics = append(p.backup.Topics, manifest.Topic{
			Name: image.SchemasTopic, ID: last.Topic, Copies: min(p.nodes, kafkaconfig.FullReplication), Covered: true,
			Configs:    manifest.Configs{kafkaconfig.CleanupPolicy: kafkaconfig.PolicyCompact},
			Partitions: []manifest.Partition{{Records: &manifest.Records{Group: last.Sequence}}},
		})
	}
	if records := schemasIn(p.backup).Partitions[0].Records; records != nil {
		if slices.ContainsFunc(listed, func(c chunks.SchemaChunk) bool { return c.Sequence > records.Group }) {
			r.note("%s was created again or recovered uncleanly after the backup. Its later schemas are left out, "+
				"so tiered records from after the backup may lack theirs; --consistent leaves those out.",
				image.SchemasTopic)
		}
		r.schemas = continuing(listed, records)
	}
	return nil
}

// continuing keeps the schema chunks that go beyond some records, which may be nil.
func continuing(listed []chunks.SchemaChunk, records *manifest.Records) []chunks.SchemaChunk {
	return slices.DeleteFunc(listed, func(c chunks.SchemaChunk) bool {
		return records == nil || c.Sequence != records.Group || c.End <= records.End
	})
}

// addNewestSchemas is planSchemas and addSchemas for a restore of single topics with --newest.
func (r *restore) addNewestSchemas(ctx context.Context) error {
	v := r.schemasInventory()
	if v == nil || !r.opts.Newest {
		return nil
	}
	listed, err := chunks.ListSchemas(ctx, r.Store.prefix.Bucket(), r.ownership.Root)
	if err != nil {
		return err
	}
	r.schemas = slices.DeleteFunc(continuing(listed, v.was.Records), func(c chunks.SchemaChunk) bool {
		return c.Owner != v.topic.source.owner
	})
	return r.addSchemas(ctx)
}

// schemasInventory returns the inventory of the registry's topic, or nil.
func (r *restore) schemasInventory() *inventory {
	for _, v := range r.inventories {
		if v.topic.source.Name == image.SchemasTopic {
			return v
		}
	}
	return nil
}

// addSchemas adds the planned schema chunks to the inventory of the registry's topic.
func (r *restore) addSchemas(ctx context.Context) error {
	v := r.schemasInventory()
	if v == nil || len(r.schemas) == 0 || v.topic.Tiered {
		return nil
	}
	if created := r.Env.Image().TopicByID(image.TopicID(v.topic.ID)); created != nil && !isPending(created) {
		return nil // An interrupted restore has loaded the topic, with or without them.
	}
	end := v.was.Records.End
	for _, chunk := range r.schemas {
		if chunk.End <= end {
			continue
		}
		if chunk.Base > end {
			v.addProblem(Range{Start: end, End: chunk.Base}, "these schemas from after the backup are missing")
		}
		source, err := chunk.Source(ctx, r.Store.prefix.Bucket())
		switch offsets := (Range{Start: max(end, chunk.Base), End: chunk.End}); {
		case errors.Is(err, chunks.ErrUnusable):
			v.addProblem(offsets, err.Error())
		case err != nil:
			return err
		default:
			source.Start = offsets.Start
			v.sources, v.saved = append(v.sources, source), union(v.saved, []Range{offsets})
		}
		end = chunk.End
	}
	return nil
}

// pruneSchemas removes the schema chunks whose records every kept backup of this cluster has.
func (n *Node) pruneSchemas(ctx context.Context, ownership archive.Ownership) error {
	listed, err := chunks.ListSchemas(ctx, n.Store.prefix.Bucket(), ownership.Root)
	if err != nil || len(listed) == 0 {
		return err
	}
	all, err := n.Store.listTwice(ctx, ownership)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(backup stored) bool { return backup.name.Owner != ownership.Owner })
	slices.Reverse(all)
	_, oldest, _, err := n.Store.newest(ctx, all)
	if err != nil || oldest == nil {
		return err
	}
	var saved manifest.Records
	if topic := schemasIn(oldest); topic != nil && topic.Partitions[0].Records != nil {
		saved = *topic.Partitions[0].Records
	}
	var obsolete []string
	for _, chunk := range listed { // A later Raft group has a higher number.
		had := chunk.Sequence < saved.Group || chunk.Sequence == saved.Group && chunk.End <= saved.End
		if (had || slices.Contains(oldest.Deleted, chunk.Topic)) && chunk.Owner == ownership.Owner {
			obsolete = append(obsolete, chunk.Name)
		}
	}
	return n.Store.remove(ctx, obsolete, maxParallel)
}
