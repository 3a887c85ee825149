package groups

import (
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// target says to where offsets are reset. Its zero value is invalid.
type target struct {
	kind   targetKind
	number int64     // an offset, or how far to move
	moment time.Time // of the first record to read
	group  string
}

type targetKind uint8

const (
	nowhere targetKind = iota
	toStart
	toEnd
	toOffset
	toTimestamp
	byRecords
	likeGroup
)

// parseTarget parses Seek.To.
func parseTarget(text string, now time.Time) (target, error) {
	text = strings.TrimSpace(text)
	switch strings.ToLower(text) {
	case "start", "earliest":
		return target{kind: toStart}, nil
	case "end", "latest":
		return target{kind: toEnd}, nil
	}
	if number, err := ops.ParseNumber(text); err == nil {
		if strings.HasPrefix(text, "+") || strings.HasPrefix(text, "-") {
			return target{kind: byRecords, number: number}, nil
		}
		at, err := ops.ParsePosition(text, now)
		return target{kind: toOffset, number: number, moment: at.Time}, err
	}
	moment, err := ops.ParseTime(text, now)
	if err != nil {
		return target{}, ops.Misuse("--to: %q is no place; write start, end, an offset, +100 or -100 offsets "+
			"from where the group is, or a time: %v", text, err)
	}
	return target{kind: toTimestamp, moment: moment}, nil
}

// resolve turns an offset into a time if it is a plausible Unix time far beyond the end of all partitions.
func (t target) resolve(partitions []*Position) target {
	if t.kind != toOffset {
		return t
	}
	var highest int64
	for _, one := range partitions {
		highest = max(highest, *one.End)
	}
	at := ops.Position{Kind: ops.AtOffset, Offset: t.number, Time: t.moment}.Resolve(highest)
	if at.Kind == ops.AtTime {
		return target{kind: toTimestamp, moment: at.Time}
	}
	return t
}

// selection is a parsed element of Seek.Topic.
type selection struct {
	topic      string
	partitions map[int32]bool // nil: all
}

// maxPartitions bounds what a range can ask for.
const maxPartitions = 1 << 20

func parseSelections(texts []string) (selections []selection, err error) {
	selections = make([]selection, len(texts))
	for i, text := range texts {
		if selections[i], err = parseSelection(text); err != nil {
			return nil, err
		}
	}
	return selections, nil
}

// parseSelection reads "orders", "orders:3" and "orders:0-3,7". Names of topics have no colon.
func parseSelection(text string) (selection, error) {
	topic, list, some := strings.Cut(strings.TrimSpace(text), ":")
	if topic == "" {
		return selection{}, ops.Misuse("--topic: %q names no topic", text)
	}
	if !some {
		return selection{topic: topic}, nil
	}
	chosen := selection{topic, make(map[int32]bool)}
	for part := range strings.SplitSeq(list, ",") {
		from, to, isRange := strings.Cut(strings.TrimSpace(part), "-")
		first, err := strconv.ParseInt(from, 10, 32)
		last := first
		if err == nil && isRange {
			last, err = strconv.ParseInt(to, 10, 32)
		}
		if err != nil || first < 0 || last < first || last-first >= maxPartitions {
			return selection{}, ops.Misuse("--topic: %q is no partition of %s; write %s:0-3,7", part, topic, topic)
		}
		for ; first <= last; first++ {
			chosen.partitions[int32(first)] = true
		}
	}
	return chosen, nil
}
