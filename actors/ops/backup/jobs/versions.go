package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/bucket"
)

// version is a topic as one backup has it, or as tiered storage has it if it is in no backup.
type version struct {
	topic   *Topic
	object  string           // of the backup, or None
	summary *Summary         // nil for None
	groups  []manifest.Group // with their positions in this topic
	notes   []string
	// passedOver says why a backup cannot be read that may have a newer version; nil if there is none.
	passedOver error

	inventories []*inventory // nil until inspectVersion has run
}

// findVersions returns the versions of the wanted topics that have records in the bucket, by name and from
// new to old.
func (r *restore) findVersions(ctx context.Context, i *image.Image) (map[string][]*version, error) {
	all, err := r.Store.list(ctx, r.ownership)
	if err != nil {
		return nil, err
	}
	if wanted := r.opts.Backup; wanted != "" {
		all = slices.DeleteFunc(all, func(one stored) bool { return one.name.String() != wanted })
		if len(all) == 0 && wanted != None {
			return nil, r.Store.errNoBackup(wanted)
		}
	}
	folders, err := r.folders(ctx)
	if err != nil {
		return nil, err
	}
	found, done := map[string][]*version{}, r.progress.counter("reading backups", len(all))
	var newest *manifest.Manifest
	var unreadable error
	for _, one := range all {
		m, err := r.Store.open(ctx, one)
		switch done(); {
		case r.opts.Backup == "" && errors.Is(err, bucket.ErrMissing): // it was pruned meanwhile
		case r.opts.Backup == "" && isUnreadable(err):
			r.note("One backup is passed over, because %v.", err)
			unreadable = cmp.Or(unreadable, err)
		case err != nil:
			return nil, err
		default:
			r.addVersions(found, i, one, m, folders, unreadable)
			if newest == nil {
				newest = m
			}
		}
	}
	if r.opts.Backup == "" || r.opts.Backup == None {
		err = r.addUnlisted(ctx, found, i, newest, folders, unreadable)
	} else if r.copiesNewer() && newest.Cut {
		err = r.addLate(ctx, found, i, all[0], newest, folders)
	}
	return found, err
}

// addLate adds the tiered topics that the cluster of a backup has created after it.
func (r *restore) addLate(ctx context.Context, found map[string][]*version, i *image.Image, backup stored,
	m *manifest.Manifest, folders []folder,
) error {
	folders = slices.DeleteFunc(folders, func(f folder) bool {
		return !slices.Contains(r.opts.Topics, f.Name) || slices.Contains(m.Deleted, f.ID)
	})
	if err := r.dateFolders(ctx, folders, nil); err != nil {
		return err
	}
	slices.SortFunc(folders, func(a, b folder) int { return b.compareAge(a) })
	summary := summaryOf(backup, m)
	for _, f := range folders {
		if f.firstOwner != backup.name.Owner || len(found[f.Name]) > 0 {
			continue
		}
		p := r.newPlanner(i)
		p.backup, f.owner = m, f.firstOwner
		if topic := p.late(f); topic != nil {
			p.finish(topic)
			found[f.Name] = []*version{{topic: topic, object: backup.Name, summary: &summary, notes: p.notes()}}
		}
	}
	return nil
}

// addVersions adds the versions in one backup.
func (r *restore) addVersions(found map[string][]*version, i *image.Image, one stored, m *manifest.Manifest,
	folders []folder, passedOver error,
) {
	summary := summaryOf(one, m)
	for _, was := range m.Topics { // a copy, so that the rest of the backup can be freed
		if !slices.Contains(r.opts.Topics, was.Name) {
			continue
		}
		p, inBucket := r.newPlanner(i), int32(0)
		p.backup, p.owner = m, one.name.Owner
		if at := slices.IndexFunc(folders, func(f folder) bool { return f.ID == was.ID }); at >= 0 {
			inBucket = folders[at].Partitions
		}
		v := &version{topic: p.known(&was, inBucket), object: one.Name, summary: &summary, passedOver: passedOver}
		p.finish(v.topic)
		v.notes = p.notes()
		for _, group := range m.Groups {
			group.Positions = slices.DeleteFunc(slices.Clone(group.Positions), func(at manifest.Position) bool {
				return at.Topic != was.ID
			})
			if len(group.Positions) > 0 {
				v.groups = append(v.groups, group)
			}
		}
		found[was.Name] = append(found[was.Name], v)
	}
}

// addUnlisted adds the tiered topics that no backup has. They are newer than the other versions, unless they
// were deleted before the newest backup, which may be nil.
func (r *restore) addUnlisted(ctx context.Context, found map[string][]*version, i *image.Image,
	newest *manifest.Manifest, folders []folder, passedOver error,
) error {
	folders = slices.DeleteFunc(slices.Clone(folders), func(f folder) bool {
		return !slices.Contains(r.opts.Topics, f.Name) || f.Partitions == 0 ||
			slices.ContainsFunc(found[f.Name], func(v *version) bool { return v.topic.source.ID == f.ID })
	})
	if err := r.dateFolders(ctx, folders, nil); err != nil {
		return err
	}
	slices.SortFunc(folders, func(a, b folder) int { return b.compareAge(a) })
	newer := map[string]int{}
	for _, f := range folders {
		p := r.newPlanner(i)
		topic := p.late(f)
		if topic == nil {
			continue
		}
		p.finish(topic)
		at := len(found[f.Name])
		if newest == nil || !slices.Contains(newest.Deleted, f.ID) {
			at = newer[f.Name]
			newer[f.Name]++
		}
		v := &version{topic: topic, object: None, notes: p.notes(), passedOver: passedOver}
		found[f.Name] = slices.Insert(found[f.Name], at, v)
	}
	return nil
}

// chooseVersion returns the version of a topic to restore, with its inventories.
func (r *restore) chooseVersion(ctx context.Context, name string, all []*version,
) (chosen *version, err error) {
	kept := func(v *version) bool { return v.topic.Tiered || v.topic.Covered }
	switch first := slices.IndexFunc(all, kept); {
	case len(all) == 0:
		return nil, fmt.Errorf("no topic %q was found in the backups of %s", name, r.Store)
	case first < 0:
		return nil, fmt.Errorf("the backups of %s have no records of topic %s, since it was neither tiered nor "+
			"covered by remote.backup_topics or remote.backup.enable", r.Store, name)
	case !r.opts.Until.IsZero():
		chosen, err = r.chooseUntil(ctx, slices.DeleteFunc(slices.Clone(all), func(v *version) bool {
			return !kept(v)
		}))
	case first > 0:
		return nil, fmt.Errorf("the newest backup with topic %s has none of its records, since it was not "+
			"covered then; --backup %s has older ones", name, path.Base(all[first].object))
	default:
		chosen, err = all[0], r.inspectVersion(ctx, all[0])
	}
	if err != nil {
		return nil, err
	}
	seen := map[[16]byte]bool{chosen.topic.source.ID: true}
	for _, v := range all {
		if id := v.topic.source.ID; kept(v) && !seen[id] {
			seen[id] = true
			r.note("Another topic has had the name %s before or since; --backup %s restores that one.", name,
				path.Base(v.object))
		}
	}
	r.noteRecoveries(chosen, all)
	return chosen, nil
}

// noteRecoveries names the last backup before each recovery of a partition, since the chosen version may lack
// records of that backup. The versions are ordered from new to old.
func (r *restore) noteRecoveries(chosen *version, all []*version) {
	noted := map[uint64]bool{}
	for _, v := range all {
		if v.topic.source.ID != chosen.topic.source.ID || v.topic.source.owner != chosen.topic.source.owner {
			continue
		}
		var recovered []string
		for index := range int32(len(v.topic.Partitions)) {
			was, is := v.topic.was.Partition(index).Records, chosen.topic.was.Partition(index).Records
			if was != nil && is != nil && was.Group < is.Group && !noted[was.Group] {
				noted[was.Group] = true
				recovered = append(recovered, fmt.Sprintf("%s-%d", v.topic.source.Name, index))
			}
		}
		if len(recovered) > 0 {
			r.note("These partitions lost their quorum after backup %s, or a mirror truncated them, so this restore "+
				"may lack records that --backup %[1]s restores: %s.", path.Base(v.object), named(recovered))
		}
	}
}

func (r *restore) inspectVersion(ctx context.Context, v *version) error {
	v.inventories = inventoriesOf(v.topic)
	return r.takeInventory(ctx, v.inventories)
}
