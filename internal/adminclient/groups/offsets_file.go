package groups

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// savedOffset is an entry of a file with offsets.
type savedOffset struct {
	group string // It is empty if the file names no groups.
	kadm.Offset
}

// parseOffsets returns the offsets that a file has for a group. A file of one other group counts too.
func parseOffsets(text []byte, group string) (kadm.OffsetResponses, error) {
	parse := parseOffsetLines
	if text = bytes.TrimSpace(text); bytes.HasPrefix(text, []byte("[")) {
		parse = parseShownGroups
	}
	saved, err := parse(text)
	if err != nil {
		return nil, ops.Misuse("--file: %v", err)
	}
	if slices.ContainsFunc(saved, func(one savedOffset) bool { return one.group != saved[0].group }) {
		saved = slices.DeleteFunc(saved, func(one savedOffset) bool { return one.group != group })
	}
	offsets := kadm.OffsetResponses{}
	for _, one := range saved {
		if earlier, twice := offsets.Lookup(one.Topic, one.Partition); twice && earlier.At != one.At {
			return nil, ops.Misuse("--file: partition %d of %s has two offsets", one.Partition, show.Text(one.Topic))
		}
		offsets.Add(kadm.OffsetResponse{Offset: one.Offset})
	}
	if len(offsets) == 0 {
		return nil, ops.Misuse("--file: it has no offsets for group %s", show.Text(group))
	}
	return offsets, nil
}

// parseShownGroups parses the output of group show --json.
func parseShownGroups(text []byte) (saved []savedOffset, err error) {
	var groups []struct {
		Name      string      `json:"name"`
		Positions []*Position `json:"partitions"`
	}
	if err := json.Unmarshal(text, &groups); err != nil {
		return nil, fmt.Errorf("it is not what group show --json prints: %w", err)
	}
	for _, g := range groups {
		for _, p := range g.Positions {
			if p == nil || p.Topic == "" || valueOr(p.Offset, 0) < 0 {
				return nil, errors.New("a partition has no topic, or a negative position")
			}
			offset := kadm.Offset{Topic: p.Topic, Partition: p.Partition, At: valueOr(p.Offset, -1)}
			saved = append(saved, savedOffset{g.Name, offset})
		}
	}
	return saved, nil
}

// parseOffsetLines parses lines of [GROUP,]TOPIC,PARTITION,OFFSET, which kafka-consumer-groups.sh exports.
// They may also have semicolons, or spaces as for rpk, and the first may be a header.
func parseOffsetLines(text []byte) (saved []savedOffset, err error) {
	isSeparator := func(r rune) bool { return r == ',' || r == ';' || r == '"' || unicode.IsSpace(r) }
	for i, line := range strings.Split(string(text), "\n") {
		cells := strings.FieldsFunc(line, isSeparator)
		if len(cells) == 0 || i == 0 && strings.EqualFold(cells[len(cells)-1], "offset") {
			continue
		}
		invalid := fmt.Errorf("line %d is not TOPIC,PARTITION,OFFSET: %.100q", i+1, line)
		if len(cells) < 3 {
			return nil, invalid
		}
		group, cells := strings.Join(cells[:len(cells)-3], " "), cells[len(cells)-3:]
		partition, err := strconv.ParseUint(cells[1], 10, 31)
		offset, offsetErr := strconv.ParseUint(cells[2], 10, 63)
		if err != nil || offsetErr != nil {
			return nil, invalid
		}
		at := kadm.Offset{Topic: cells[0], Partition: int32(partition), At: int64(offset)}
		saved = append(saved, savedOffset{group, at})
	}
	return saved, nil
}

// checkSaved refuses offsets of a file that the selected topics never had, and warns of deleted ones. A
// partition that had no position when the file was saved, and has one now, gets its log start.
func (c *cluster) checkSaved(saved kadm.OffsetResponses, partitions []*Position) error {
	for _, one := range saved.Sorted() {
		if logs, isSelected := c.logs[one.Topic]; isSelected && logs.partitions[one.Partition] == nil {
			return fmt.Errorf("topic %s has no partition %d", show.Text(one.Topic), one.Partition)
		}
	}
	for _, p := range partitions {
		switch one, has := saved.Lookup(p.Topic, p.Partition); {
		case has && one.At < 0 && p.Offset == nil:
		case has && one.At < 0:
			c.note("the file has no position in partition %d of %s, so it goes back to the first record",
				p.Partition, show.Text(p.Topic))
			one.At = *p.Start
			saved.Add(one)
		case has && one.At > *p.End:
			return fmt.Errorf("offset %d is past the end of partition %d of %s, which is %d; is the file from "+
				"another cluster?", one.At, p.Partition, show.Text(p.Topic), *p.End)
		case has && one.At < *p.Start:
			c.note("warning: partition %d of %s begins at offset %d, so the records from %d to there are gone",
				p.Partition, show.Text(p.Topic), *p.Start, one.At)
		}
	}
	saved.KeepFunc(func(one kadm.OffsetResponse) bool { return one.At >= 0 })
	return nil
}
