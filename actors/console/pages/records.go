package pages

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/console/search"
)

func addRecordsPage() {
	add(page{
		name: "records", path: "/records", title: "Records", place: 3, show: showRecords,
		does: map[string]action{"write": {do: writeRecord}, "lines": {do: writeLines}},
	})
}

// recordsShown is a part of the records of a topic, or the topics if none was chosen.
type recordsShown struct {
	Topics     *list[string]
	Topic      string
	Partitions int
	Asked      recordsAsked
	Rows       []recordRow

	More  string // address of the next part; "": there is none
	Runs  string // "search" or "live" if a script should go on by itself
	Wait  int64  // milliseconds that it should wait before
	Share string // of the ranges that was looked through: 12.5 %
	Lines string // address of the rows as JSON
}

// recordsAsked is what the form above the records has. All of it stands in the address.
type recordsAsked struct{ From, Partition, Key, Value, Header string }

// previewBytes is what a list has of a key or a value.
const previewBytes = 400

func showRecords(v *pageRequest) (any, error) {
	name := strings.TrimSpace(v.query.Get("topic"))
	if name == "" {
		names, err := v.topicNames()
		found := listOf(v, names, func(name string) string { return name })
		return &recordsShown{Topics: &found}, err
	}
	topic, err := v.topicDetail(name)
	if err != nil {
		return nil, err
	}
	v.title = "Records of " + name
	shown := &recordsShown{Topic: name, Partitions: len(topic.Partitions), Asked: recordsAsked{
		From: v.query.Get("from"), Partition: v.query.Get("partition"), Key: v.query.Get("key"),
		Value: v.query.Get("value"), Header: v.query.Get("header"),
	}}
	if err := shown.find(v, topic); ops.IsMisuse(err) {
		v.note(sentence(err)) // beside the form with what was typed
	} else if err != nil {
		return nil, err
	}
	return shown, nil
}

// find fills the rows.
func (r *recordsShown) find(v *pageRequest, topic kadm.TopicDetail) error {
	from, err := placeOf(r.Asked.From, time.Now())
	if err != nil {
		return err
	}
	query := search.Query{
		Topic: r.Topic, Newest: from.kind == atNewest, Filter: r.Asked.filter(),
		Most: rowsOfPage, Cut: previewBytes,
	}
	if _, err := query.Filter.Compile(); err != nil {
		return misuse("The filter does not work: %v", err)
	}
	cursor, err := parseCursor(v.query.Get("at"))
	if err != nil {
		return err
	}
	if cursor == nil {
		if cursor, err = v.begin(topic, from, r.Asked.Partition); err != nil {
			return err
		}
	}
	query.Parts = cursor.parts
	found, hits, err := v.find(query, topic)
	if err != nil {
		return err
	}
	for i := range hits {
		r.Rows = append(r.Rows, rowOf(r.Topic, &hits[i]))
	}
	r.paginate(v, cursor, found, from.kind == atLive)
	if from.kind == atLive {
		slices.Reverse(r.Rows) // the newest is on top
	}
	r.Lines = linesOf(r.Topic, r.Rows)
	return nil
}

// drive sets the address of the next step and the progress of the search.
func (r *recordsShown) paginate(v *pageRequest, cursor *searchCursor, found search.Found, live bool) {
	before := cursor.left()
	cursor.parts = slices.DeleteFunc(found.Parts, func(one search.Part) bool { return one.From >= one.Until })
	r.Wait = found.Wait
	if !live {
		r.Share = fmt.Sprintf("%.1f %%", 100*(1-float64(cursor.left())/float64(max(cursor.total, 1))))
	}
	if len(cursor.parts) == 0 {
		return
	}
	text, kept := cursor.encode()
	if kept < len(cursor.parts) {
		v.note("A search in so many partitions goes on in " + strconv.Itoa(kept) +
			" of them only. Name a partition to search the others.")
	}
	query := url.Values{}
	for key, values := range v.query {
		query[key] = values
	}
	query.Set("at", text)
	r.More = v.path + "?" + query.Encode()
	switch {
	case live:
		r.Runs, r.Wait = "live", max(r.Wait, liveWait)
	case !r.Asked.filter().Any():
		r.Runs = "search"
		if cursor.left() == before {
			r.Wait = max(r.Wait, stuckWait)
		}
	}
}

// Milliseconds between two looks of a page: for what comes, and when a partition cannot be read right now.
const (
	liveWait  = 1000
	stuckWait = 1000
)

// filter returns what was typed, as the command read has it.
func (a *recordsAsked) filter() search.Filter {
	var f search.Filter
	if a.Key != "" {
		f.Key = &a.Key
	}
	if a.Value != "" {
		f.Value = &a.Value
	}
	if a.Header != "" {
		f.Headers = []string{a.Header}
	}
	return f
}

// recordsPlace is where to begin.
type recordsPlace struct {
	kind   placeKind
	offset int64
	time   time.Time
}

type placeKind int

const (
	atNewest placeKind = iota // and on to older ones
	atOldest
	atLive // what comes from now on
	atOffset
	atTime
)

func placeOf(text string, now time.Time) (recordsPlace, error) {
	switch text = strings.TrimSpace(text); strings.ToLower(text) {
	case "", "newest":
		return recordsPlace{kind: atNewest}, nil
	case "oldest", "start":
		return recordsPlace{kind: atOldest}, nil
	case "live", "end", "now":
		return recordsPlace{kind: atLive}, nil
	}
	if offset, err := strconv.ParseInt(text, 10, 64); err == nil && offset >= 0 {
		return recordsPlace{kind: atOffset, offset: offset}, nil
	}
	when, err := ops.ParseTime(text, now)
	if err != nil {
		return recordsPlace{}, misuse("%q is no place to begin: write newest, oldest, live, an offset, "+
			"or a time: %s", text, ops.TimeHelp)
	}
	return recordsPlace{kind: atTime, time: when}, nil
}

// begin returns the ranges of a new search.
func (v *pageRequest) begin(
	topic kadm.TopicDetail, from recordsPlace, partition string,
) (*searchCursor, error) {
	only := int64(-1)
	if partition = strings.TrimSpace(partition); partition != "" {
		number, err := strconv.ParseInt(partition, 10, 32)
		if _, exists := topic.Partitions[int32(number)]; err != nil || !exists {
			return nil, misuse("%s has no partition %q, only 0 to %d", topic.Topic, partition, len(topic.Partitions)-1)
		}
		only = number
	}
	admin, err := v.admin()
	if err != nil {
		return nil, err
	}
	starts, err1 := admin.ListStartOffsets(v.ctx, topic.Topic)
	ends, err2 := admin.ListCommittedOffsets(v.ctx, topic.Topic)
	firsts, err3 := starts, error(nil)
	if from.kind == atTime {
		firsts, err3 = admin.ListOffsetsAfterMilli(v.ctx, from.time.UnixMilli(), topic.Topic)
	}
	if err := cmp.Or(err1, err2, err3); err != nil && min(len(starts), len(ends), len(firsts)) == 0 {
		return nil, err // else some nodes have answered
	}
	cursor := &searchCursor{}
	for _, one := range topic.Partitions.Sorted() {
		number := one.Partition
		if only >= 0 && int64(number) != only {
			continue
		}
		start, known1 := starts.Lookup(topic.Topic, number)
		end, known2 := ends.Lookup(topic.Topic, number)
		first, known3 := firsts.Lookup(topic.Topic, number)
		if !known1 || !known2 || !known3 || cmp.Or(start.Err, end.Err, first.Err) != nil {
			v.note("Partition " + strconv.Itoa(int(number)) + " is left out: its leader does not answer.")
			continue
		}
		part := search.Part{Partition: number, From: start.Offset, Until: end.Offset}
		switch from.kind {
		case atLive:
			part.From, part.Until = end.Offset, math.MaxInt64
		case atOffset:
			part.From = min(max(start.Offset, from.offset), end.Offset)
		case atTime:
			part.From = min(max(start.Offset, first.Offset), end.Offset)
		}
		cursor.parts = append(cursor.parts, part)
	}
	cursor.total = cursor.left()
	return cursor, nil
}
