package pages

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

func resetOffsets(v *pageRequest) (ops.Change, error) {
	typed := func(field string) string { return strings.TrimSpace(v.form.Get(field)) }
	seek := &groups.Seek{Group: v.value("group"), Topic: topicSelections(typed("topics"))}
	switch to := v.form.Get("to"); to {
	case "start", "end":
		seek.To = to
	case "time":
		now, err := nowIn(typed("zone"), time.UTC)
		if err != nil {
			return nil, err
		}
		at, err := ops.ParseTime(typed("time"), now)
		if err != nil {
			return nil, err
		}
		seek.To = at.Format(time.RFC3339Nano)
	case "offset":
		offset, err := ops.ParseNumber(typed("offset"))
		if err != nil || offset < 0 {
			return nil, misuse("%q is no offset: write a number from 0 on", typed("offset"))
		}
		seek.To = strconv.FormatInt(offset, 10)
	case "records":
		by, err := ops.ParseNumber(typed("records"))
		if err != nil {
			return nil, misuse("%q is no number of records: write 100 to skip so many, -100 to read them again",
				typed("records"))
		}
		seek.To = fmt.Sprintf("%+d", by)
	case "like":
		if seek.Like = v.form.Get("like"); seek.Like == "" {
			return nil, misuse("Name the group whose offsets to copy.")
		}
	default:
		return nil, misuse("Choose what to reset the offsets to.")
	}
	return seek, nil
}

// topicSelections splits a list such as "orders:0-3 refunds". It also takes an assignment as the page prints
// it, "orders 0-3,7; refunds 1", so a topic whose name is a number needs a semicolon before it.
func topicSelections(text string) (selections []string) {
	for part := range strings.SplitSeq(text, ";") {
		words := strings.Fields(part)
		if len(words) == 2 && !strings.Contains(words[0], ":") && strings.Trim(words[1], "0123456789,-") == "" {
			words = []string{words[0] + ":" + words[1]}
		}
		selections = append(selections, words...)
	}
	return selections
}

func whole(n float64) string { return show.Count(int64(n)) }

// deleteGroup first makes sure that the group exists, since its name could otherwise be taken for a pattern.
func deleteGroup(v *pageRequest) (ops.Change, error) {
	g, err := v.group()
	if err != nil {
		return nil, err
	}
	return &groups.Delete{Group: []string{g.Name}}, nil
}
