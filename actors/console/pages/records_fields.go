package pages

import (
	"fmt"
	"math"
	"net/url"
	"strconv"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/show"
)

// cellShown is the result of a column for one record.
type cellShown struct {
	Value   bytesShown
	Problem string // The reason why there is no value.
}

func cellsOf(hit *search.Hit) (cells []cellShown) {
	for _, cell := range hit.Cells {
		cells = append(cells, cellShown{inLine(cell.Text), cell.Problem})
	}
	return cells
}

// columnTitles checks the jq expressions of a query, and returns the titles of its columns.
func columnTitles(query *search.Query) ([]string, error) {
	program, err := search.CompileExpressions(query, nil)
	switch {
	case err != nil:
		return nil, misuse("%v", err)
	case program == nil:
		return nil, nil
	}
	return program.Titles(), nil
}

// unevaluatedParameter is the URL parameter in which the steps of a search count the records for which the
// condition has failed.
const unevaluatedParameter = "unevaluated"

// trackUnevaluated adds the failures of a step to the count in next, and reports the sum in r.Incomplete.
func (r *recordsShown) trackUnevaluated(v *pageRequest, found search.Found, next url.Values) {
	before, _ := strconv.ParseInt(next.Get(unevaluatedParameter), 10, 64) // The first step has none.
	before = min(max(before, 0), math.MaxInt64/2)
	count := before
	for _, part := range found.Parts {
		count += part.Unevaluated
	}
	if count == 0 {
		return
	}
	if record := found.Unevaluated; record != nil && count > before {
		v.note(fmt.Sprintf("Offset %d of partition %d could not be evaluated: %s",
			record.Offset, record.Partition, record.Problem))
	}
	next.Set(unevaluatedParameter, strconv.FormatInt(count, 10))
	if r.Incomplete != "" {
		r.Incomplete += ", and "
	}
	r.Incomplete += show.Counted(count, "record", "records") + " could not be evaluated"
}
