package salvage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/datadir"
)

// maxNamedBytes bounds the list of partitions in a report of loss. Half of the report is left for the rest.
const maxNamedBytes = datadir.MaxLossBytes / 2

// noteLossReport leaves the report that a single node stores before it serves again. A member has none, since
// only its cluster can tell what is lost.
//
// The report is durable before the first shard commits. A salvage that is interrupted after that commit does
// not find the damage of that shard again.
func (w *whole) noteLossReport() error {
	lost := slices.DeleteFunc(w.summary().Findings, func(f Finding) bool {
		isLeftAlone := slices.ContainsFunc(w.unread, func(unread Finding) bool { return unread.File == f.File })
		return f.Effect != Lost || isLeftAlone
	})
	if w.member || len(lost) == 0 {
		return nil
	}
	var parts []string
	if names := namePartitions(lost); names != "" {
		parts = append(parts, "records of "+names)
	}
	if w.rebuilt {
		parts = append(parts, "changes of the metadata, which may have created topics and partitions")
	}
	text := fmt.Sprintf("the salvage of node %d has given up %s", w.home().NodeID,
		cmp.Or(strings.Join(parts, ", and "), "damaged parts of its write-ahead log"))
	if w.rebuilt { // A lost change may have raised a retention.
		text = image.Report(text, image.RetentionClause)
	}
	return w.changeHome(func(home *datadir.Dir) error { return home.NoteLoss(text) })
}

// namePartitions lists the partitions of some findings, each with the range of all its lost offsets. Internal
// topics come last, so that they do not crowd out the others.
func namePartitions(findings []Finding) string {
	var merged []Finding
	for _, f := range findings { // The findings of a partition follow each other.
		last := len(merged) - 1
		switch {
		case f.Topic == "":
		case last >= 0 && merged[last].Topic == f.Topic && merged[last].Partition == f.Partition:
			m := &merged[last]
			m.FirstOffset, m.LastOffset = min(m.FirstOffset, f.FirstOffset), max(m.LastOffset, f.LastOffset)
		default:
			merged = append(merged, f)
		}
	}
	rank := func(f Finding) int { return len(f.Topic) - len(strings.TrimLeft(f.Topic, "_")) }
	slices.SortFunc(merged, func(a, b Finding) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	var names string
	for i, f := range merged {
		if len(names) > maxNamedBytes {
			return fmt.Sprintf("%sand %d more partitions, which .salvaged-*/salvage.json names", names, len(merged)-i)
		}
		names += fmt.Sprintf("%s-%d (within offsets %d to %d), ", f.Topic, f.Partition, f.FirstOffset, f.LastOffset)
	}
	return strings.TrimSuffix(names, ", ")
}
