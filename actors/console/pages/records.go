package pages

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

func addRecordsPage() {
	writes := map[string]action{"write": {do: writeRecord}, "lines": {do: writeLines}}
	for _, path := range []string{"/topics/{topic}" + recordsTab, "/records"} {
		add(page{
			name: "records", path: path, title: "Records", section: "/topics", show: showRecords, does: writes,
		})
	}
}

// recordsTopic returns the topic of /topics/NAME/records or /records?topic=NAME.
func (v *pageRequest) recordsTopic() string {
	return cmp.Or(v.value("topic"), strings.TrimSpace(v.query.Get("topic")))
}

// recordsShown is a part of the records of a topic, or the topics if none was chosen.
type recordsShown struct {
	Topics     *list[string]
	Topic      string
	Partitions int
	Asked      recordsAsked
	Rows       []recordRow
	Headings   []heading // It is empty if the search was refused.

	More  string // address of the next part; "": there is none
	Runs  string // "search" or "live" if a script should go on by itself
	Wait  int64  // milliseconds that it should wait before
	Share string // of the ranges that was looked through: 12.5 %
	Lines string // address of the rows as JSON

	HasRegistry bool
	Incomplete  string // The reason why the search may have missed matches, or empty.

	Uncommitted     bool // The rows include records of open and aborted transactions.
	UncommittedLink string
	HeldBack        []transactions.Blocked
}

// recordsAsked is what the form above the records has. All of it stands in the address.
type recordsAsked struct{ From, Partition, Key, Value, Header, Where, Columns string }

// previewBytes is what a list has of a key or a value.
const previewBytes = 400

func showRecords(v *pageRequest) (any, error) {
	name := v.recordsTopic()
	if name == "" {
		names, err := v.topicNames()
		found := listOf(v, names, func(name string) string { return name })
		return &recordsShown{Topics: &found}, err
	}
	topic, err := v.topicDetail(name)
	if err != nil {
		return nil, err
	}
	v.topicTabs(name, recordsTab)
	shown := &recordsShown{Topic: name, Partitions: len(topic.Partitions), Asked: recordsAsked{
		From: v.query.Get("from"), Partition: v.query.Get("partition"), Key: v.query.Get("key"),
		Value: v.query.Get("value"), Header: v.query.Get("header"),
		Where: strings.TrimSpace(v.query.Get("where")), Columns: strings.TrimSpace(v.query.Get("columns")),
	}}
	shown.HasRegistry, shown.Uncommitted = v.hasRegistry(), v.readsUncommitted()
	if err := shown.find(v, topic); ops.IsMisuse(err) {
		v.note(sentence(err)) // beside the form with what was typed
	} else if err != nil {
		return nil, err
	}
	return shown, nil
}

// find fills the rows.
func (r *recordsShown) find(v *pageRequest, topic kadm.TopicDetail) error {
	from, err := v.recordsStart()
	if err != nil {
		return err
	}
	query := search.Query{
		Topic: r.Topic, Newest: from.Kind == ops.AtDefault, Filter: r.Asked.filter(),
		Most: rowsOfPage, Cut: previewBytes, Registry: v.registryName(),
		Where: r.Asked.Where, Columns: r.Asked.Columns,
	}
	if _, err := query.Filter.Compile(); err != nil {
		return misuse("The filter does not work: %v", err)
	}
	titles, err := columnTitles(&query)
	if err != nil {
		return err
	}
	cursor, err := parseCursor(v.query.Get("at"))
	if err != nil {
		return err
	}
	if err := r.findHeldBack(v, topic, from.Kind == ops.AtEnd); err != nil {
		return err
	}
	if cursor == nil {
		if cursor, err = v.begin(topic, from, r.Asked.Partition, r.HeldBack); err != nil {
			return err
		}
	}
	query.Parts, query.Since = cursor.parts, cursor.since
	found, hits, err := v.find(query, topic)
	if err != nil {
		return err
	}
	decoder := v.recordDecoder(r.Topic)
	for i := range hits {
		r.Rows = append(r.Rows, rowOf(r.Topic, &hits[i], decoder))
	}
	r.paginate(v, cursor, found, from.Kind == ops.AtEnd)
	if from.Kind == ops.AtEnd {
		slices.Reverse(r.Rows) // the newest is on top
	}
	r.Lines, r.Headings = v.linesOf(r.Topic, r.Rows), recordHeadings(v, from, titles)
	return nil
}

// recordHeadings returns the headings of the records. A log can be read only from one of its ends, so the
// time is the one column that sorts. The titles of the user's columns, if any, replace the
// value and the headers.
func recordHeadings(v *pageRequest, from ops.Position, titles []string) []heading {
	sorted, reversed := "ascending", "newest"
	if from.Kind == ops.AtDefault || from.Kind == ops.AtEnd {
		sorted, reversed = "descending", "oldest"
	}
	link := linkWith(v.query, "from", reversed, "at", "live", undecodedParameter, unevaluatedParameter)
	headings := []heading{
		{Title: "Timestamp", ID: "sort-time", Sorted: sorted, Link: link}, {Title: "Partition", Numeric: true},
		{Title: "Offset", Numeric: true}, {Title: "Key"},
	}
	if len(titles) == 0 {
		titles = []string{"Value", "Headers"}
	}
	for _, title := range titles {
		headings = append(headings, heading{Title: title})
	}
	return headings
}

// paginate sets the address of the next step and the progress of the search.
func (r *recordsShown) paginate(v *pageRequest, cursor *searchCursor, found search.Found, live bool) {
	before, next := cursor.left(), r.trackUndecoded(v, found)
	r.trackUnevaluated(v, found, next)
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
	r.More = v.path + linkWith(next, "at", text)
	switch {
	case live && len(r.Rows) == rowsOfPage:
		r.Runs, r.Wait = "live", max(r.Wait, backlogWait)
	case live:
		r.Runs, r.Wait = "live", max(r.Wait, liveWait)
	case !r.Asked.filter().Any() || r.Asked.Where != "":
		r.Runs = "search"
		if cursor.left() == before {
			r.Wait = max(r.Wait, stuckWait)
		}
	}
}

// The pauses between two steps, in milliseconds.
const (
	liveWait    = 1000 // The live view has shown all records.
	backlogWait = 100  // The live view has more records to show.
	stuckWait   = 1000 // A partition cannot be read right now.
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
