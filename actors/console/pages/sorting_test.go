package pages

import (
	"math"
	"net/url"
	"slices"
	"strings"
	"testing"
)

type testRow struct {
	name string
	lag  float64
}

func testRowName(r *testRow) string { return r.name }

func testColumns() []column[*testRow] {
	return []column[*testRow]{
		textColumn("name", "Name", testRowName).byDefault(),
		numberColumn("lag", "Lag", func(r *testRow) float64 { return r.lag }), plainColumn[*testRow]("Actions"),
	}
}

func TestRowsAreSortedByValueWithUnknownOnesLast(t *testing.T) {
	rows := []*testRow{{"b-10", 9}, {"a", math.NaN()}, {"B-9", 1000}, {"b-011", 9}}
	for order, want := range map[string]string{
		"": "a B-9 b-10 b-011", "-name": "b-011 b-10 B-9 a", "lag": "b-10 b-011 B-9 a",
		" -LAG ": "B-9 b-10 b-011 a", "colour": "a B-9 b-10 b-011",
	} {
		v := &pageRequest{query: url.Values{"sort": {order}}}
		var got []string
		for _, row := range listOf(v, rows, testRowName, testColumns()...).Rows {
			got = append(got, row.name)
		}
		if strings.Join(got, " ") != want || (len(v.notes) > 0) != (order == "colour") {
			t.Errorf("sort=%s: got %v with notes %q, want %s", order, got, v.notes, want)
		}
	}
}

func TestHeadingsChangeOnlyTheirOwnTable(t *testing.T) {
	v := &pageRequest{query: url.Values{"page": {"2"}, "m-sort": {"-lag"}, "m-page": {"3"}}}
	want := []heading{
		{Title: "Name", ID: "m-sort-name", Link: "?m-sort=name&page=2"},
		{Title: "Lag", ID: "m-sort-lag", Link: "?m-sort=lag&page=2", Numeric: true, Sorted: "descending"},
		{Title: "Actions"},
	}
	if got := tableOf(v, "m", nil, testColumns()...).Headings; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOnlyThePageAndUnsampledRowsAreMeasured(t *testing.T) {
	rows := []*testRow{{"new", math.NaN()}}
	for i := range 1000 {
		rows = append(rows, &testRow{"old", float64(i)})
	}
	current, measured := map[*testRow]float64{rows[0]: 5000, rows[990]: 2000}, 0
	v := &pageRequest{query: url.Values{"sort": {"-lag"}}}
	l, err := measuredListOf(v, rows, testRowName, func(some []*testRow) error {
		for _, row := range some {
			measured++
			if lag, changed := current[row]; changed {
				row.lag = lag
			}
		}
		return nil
	}, testColumns()...)
	got := []float64{l.Rows[0].lag, l.Rows[1].lag, l.Rows[2].lag}
	if err != nil || measured != rowsOfPage || !slices.Equal(got, []float64{5000, 2000, 999}) {
		t.Errorf("got %v, error %v, after measuring %d rows", got, err, measured)
	}
}
