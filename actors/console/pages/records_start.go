package pages

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/show"
)

// recordsStart parses the field "Begin with" and the Live button. The default position means the newest
// records first, and the end of the log means the live view.
func (v *pageRequest) recordsStart() (ops.Position, error) {
	text := strings.TrimSpace(v.query.Get("from"))
	switch word := strings.ToLower(text); {
	case v.query.Has("live"), word == "live":
		return ops.Position{Kind: ops.AtEnd}, nil
	case word == "", word == "newest":
		return ops.Position{Kind: ops.AtDefault}, nil
	case word == "oldest":
		return ops.Position{Kind: ops.AtStart}, nil
	}
	now, err := nowIn(v.query.Get("zone"), time.Local)
	if err != nil {
		return ops.Position{}, err
	}
	from, err := ops.ParsePosition(text, now)
	if err != nil {
		return from, misuse("Begin with: %v", err)
	}
	return from, nil
}

// begin returns the offset ranges of a new search, in one partition or, if that field is empty, in all.
// blocked has the partitions whose logs go on behind their committed records.
func (v *pageRequest) begin(topic kadm.TopicDetail, from ops.Position, only string,
	blocked []transactions.Blocked,
) (*searchCursor, error) {
	partition, err := numberField("Partition", only, 0, int64(len(topic.Partitions)-1))
	if err != nil {
		return nil, err
	}
	admin, err := v.admin()
	if err != nil {
		return nil, err
	}
	starts, err1 := admin.ListStartOffsets(v.ctx, topic.Topic)
	listEnds := admin.ListCommittedOffsets
	if v.readsUncommitted() {
		listEnds = admin.ListEndOffsets
	}
	ends, err2 := listEnds(v.ctx, topic.Topic)
	if err := cmp.Or(err1, err2); err != nil && min(len(starts), len(ends)) == 0 {
		return nil, err
	}
	chosen := slices.DeleteFunc(topic.Partitions.Sorted(), func(one kadm.PartitionDetail) bool {
		return partition >= 0 && int64(one.Partition) != partition
	})
	highest := int64(0)
	for _, one := range chosen {
		highest = max(highest, ends[topic.Topic][one.Partition].Offset)
	}
	for _, b := range blocked {
		highest = max(highest, b.End)
	}
	firsts, cursor := starts, &searchCursor{}
	if from = from.Resolve(highest); from.Kind == ops.AtTime {
		cursor.since = from.Time.UnixMilli()
		firsts, err = admin.ListOffsetsAfterMilli(v.ctx, cursor.since, topic.Topic)
		if err != nil && len(firsts) == 0 {
			return nil, err
		}
	}
	for _, one := range chosen {
		start, known1 := starts.Lookup(topic.Topic, one.Partition)
		end, known2 := ends.Lookup(topic.Topic, one.Partition)
		first, known3 := firsts.Lookup(topic.Topic, one.Partition)
		if !known1 || !known2 || !known3 || cmp.Or(start.Err, end.Err, first.Err) != nil {
			v.note("Partition " + strconv.Itoa(int(one.Partition)) + " is left out: its leader does not answer.")
			continue
		}
		part := search.Part{Partition: one.Partition, From: start.Offset, Until: end.Offset}
		switch from.Kind {
		case ops.AtEnd:
			part.From, part.Until = end.Offset, math.MaxInt64
		case ops.AtOffset:
			part.From = min(max(start.Offset, from.Offset), end.Offset)
		case ops.AtTime:
			part.From = min(max(start.Offset, first.Offset), end.Offset)
		}
		cursor.parts = append(cursor.parts, part)
	}
	if from.Kind == ops.AtOffset && from.Offset > highest && len(cursor.parts) == len(chosen) {
		return nil, misuse("Offset %s is past the end offset, %s.", show.Count(from.Offset), show.Count(highest))
	}
	cursor.total = cursor.left()
	return cursor, nil
}
