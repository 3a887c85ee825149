package idgaps

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	// Size is the gap after a loss within a cluster, and after an import.
	Size = 100_000
	// ClusterSize is the gap for each cluster whose newest IDs are unknown. It covers that cluster's own gaps.
	ClusterSize = 100 * Size
	// maxLag is how far the highest ID in the list may be behind that of the topic.
	maxLag = Size / 2
)

// List is the content of the config.
type List struct {
	floor, highest int64
	due            map[string]int64 // the sizes, by cause
	made           map[string]bool  // by cause
}

// Parse reads the value of the config. It skips entries of other forms, which a later version may write.
func Parse(value string) List {
	l := List{due: map[string]int64{}, made: map[string]bool{}}
	for entry := range strings.SplitSeq(value, ",") {
		entry = strings.TrimSpace(entry)
		at := strings.LastIndexAny(entry, "+=")
		parsed, err := strconv.ParseUint(entry[at+1:], 10, 31)
		switch number := int64(parsed); {
		case err != nil:
		case at < 0:
			l.highest = max(l.highest, number)
		case entry[at] == '+':
			l.due[entry[:at]] = max(l.due[entry[:at]], number)
		default:
			l.made[entry[:at]], l.floor, l.highest = true, max(l.floor, number), max(l.highest, number)
		}
	}
	maps.DeleteFunc(l.due, func(cause string, _ int64) bool { return l.made[cause] })
	return l
}

// Due returns the entry that asks for a gap. A cause has no comma. Repeating it adds no second gap.
func Due(cause string, size int64) string {
	return fmt.Sprintf("%s+%d", cause, min(size, math.MaxInt32))
}

// Seen returns the entry which says that an ID is in use.
func Seen(id schema.ID) string { return strconv.Itoa(int(id)) }

// Knows reports whether the gap for a cause is due or was made.
func (l List) Knows(cause string) bool { return l.made[cause] || l.due[cause] > 0 }

// Lags reports whether the list needs the entry Seen for the highest ID of the topic.
func (l List) Lags(highest schema.ID) bool { return int64(highest) > l.highest+maxLag }

// Floor returns the ID above which new IDs begin, given the highest ID of the topic. The entries that it
// returns must be in the list before such an ID is given out. At math.MaxInt32 no ID is left.
func (l List) Floor(highest schema.ID) (floor schema.ID, entries []string) {
	if len(l.due) == 0 {
		return schema.ID(l.floor), nil
	}
	floor = schema.ID(min(max(l.highest, int64(highest))+l.dueSize(), math.MaxInt32))
	for _, cause := range slices.Sorted(maps.Keys(l.due)) {
		entries = append(entries, fmt.Sprintf("%s=%d", cause, floor))
	}
	return floor, entries
}

// Successor returns the entries for a cluster that takes over from the one with this list, when so many
// clusters, that one included, may have given out IDs since. The earlier cluster may have made its due gap.
func (l List) Successor(cause string, clusters int64) []string {
	return []string{Seen(schema.ID(l.highest)), Due(cause, l.dueSize()+clusters*ClusterSize)}
}

// dueSize is no sum, because no ID was given out between the causes.
func (l List) dueSize() (size int64) {
	for _, due := range l.due {
		size = max(size, due)
	}
	return size
}
