package pages

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// rowsOfPage is how many rows of a long list are shown at once.
const rowsOfPage = 50

// list is the part of a table that a page shows. The search, the order and the page number are in the URL, so
// they work without scripts, survive live updates and can be shared.
type list[T any] struct {
	listControls
	Rows []T
}

// listControls is what templates need for the search field, the headings and the pager of a list.
type listControls struct {
	Search         string
	Kept           url.Values // The URL parameters that a new search keeps.
	Headings       []heading
	Found, All     int
	Page, Pages    int    // The first page is 1.
	Previous, Next string // Relative URLs, which are empty if there is no such page.
	PagerID        string // The prefix for the ids of the pager's links, which is unique on the page.
	query          url.Values
}

// listOf returns the main table of a page, as the URL parameters q, sort and page select it. The function
// text returns what a row is found by.
func listOf[T any](v *pageRequest, all []T, text func(T) string, columns ...column[T]) list[T] {
	s := selectAll(v, "", all, columns)
	s.search(func(row int) string { return text(all[row]) })
	controls := s.paginate()
	return list[T]{controls, rowsAt(all, s.rows)}
}

// tableOf returns a further table of a page. It has no search, and its URL parameters are NAME-sort and
// NAME-page.
func tableOf[T any](v *pageRequest, name string, all []T, columns ...column[T]) list[T] {
	s := selectAll(v, name+"-", all, columns)
	controls := s.paginate()
	return list[T]{controls, rowsAt(all, s.rows)}
}

// measuredListOf is like listOf, for rows whose exact figures are too costly to request for the whole list.
// The rows come with the figures of the last sample, and measure replaces those with current ones. It is
// called for the rows that lack the figure to sort by, and for the rows of the page.
func measuredListOf[T any](
	v *pageRequest, all []*T, text func(*T) string, measure func([]*T) error, columns ...column[*T],
) (list[*T], error) {
	s := selectAll(v, "", all, columns)
	s.search(func(row int) string { return text(all[row]) })
	measured := make([]bool, len(all))
	measureExcept := func(skip func(row int) bool) error {
		rows := slices.DeleteFunc(slices.Clone(s.rows), skip)
		if len(rows) == 0 {
			return nil
		}
		for _, row := range rows {
			measured[row] = true
		}
		return measure(rowsAt(all, rows))
	}
	if len(s.rows) > rowsOfPage && s.sorted {
		if err := measureExcept(func(row int) bool { return s.sortKey(row).known }); err != nil {
			return list[*T]{}, err
		}
	}
	controls := s.paginate()
	err := measureExcept(func(row int) bool { return measured[row] })
	s.sort()
	return list[*T]{controls, rowsAt(all, s.rows)}, err
}

// rowSelection searches, sorts and pages a table. It works on row indexes, because generic code would be
// compiled again for every type of row.
type rowSelection struct {
	sortOrder
	sortKey  func(row int) sortKey
	rows     []int
	total    int
	searched string
}

func selectAll[T any](v *pageRequest, prefix string, all []T, columns []column[T]) *rowSelection {
	s := &rowSelection{sortOrder: sortOrderOf(v, prefix, specsOf(columns)), total: len(all)}
	s.sortKey = func(row int) sortKey { return columns[s.by].sortKey(all[row]) }
	s.rows = make([]int, len(all))
	for i := range s.rows {
		s.rows[i] = i
	}
	return s
}

func rowsAt[T any](all []T, indexes []int) []T {
	rows := make([]T, len(indexes))
	for i, index := range indexes {
		rows[i] = all[index]
	}
	return rows
}

// search keeps the rows whose text contains the words of the URL parameter q.
func (s *rowSelection) search(text func(row int) string) {
	s.searched = strings.TrimSpace(s.query.Get("q"))
	words := strings.Fields(strings.ToLower(s.searched))
	s.rows = slices.DeleteFunc(s.rows, func(row int) bool {
		return len(words) > 0 && !containsAll(strings.ToLower(text(row)), words)
	})
}

func containsAll(text string, words []string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// sort is stable, so that rows with equal values keep their places across pages and live updates.
func (s *rowSelection) sort() {
	if s.sorted {
		slices.SortStableFunc(s.rows, func(a, b int) int { return s.compare(s.sortKey(a), s.sortKey(b)) })
	}
}

// paginate sorts the rows, and keeps those of the page that is nearest to the requested one.
func (s *rowSelection) paginate() listControls {
	s.sort()
	parameter := s.prefix + "page"
	c := listControls{
		Search: s.searched, Kept: queryWithout(s.query, "q", "page"), Headings: s.Headings(), PagerID: parameter,
		Found: len(s.rows), All: s.total, Pages: max(1, (len(s.rows)+rowsOfPage-1)/rowsOfPage), query: s.query,
	}
	wanted, _ := strconv.Atoi(s.query.Get(parameter)) // Anything but a number means the first page.
	c.Page = min(max(wanted, 1), c.Pages)
	if c.Page > 1 {
		c.Previous = linkWith(s.query, parameter, strconv.Itoa(c.Page-1))
	}
	if c.Page < c.Pages {
		c.Next = linkWith(s.query, parameter, strconv.Itoa(c.Page+1))
	}
	s.rows = s.rows[(c.Page-1)*rowsOfPage : min(c.Page*rowsOfPage, c.Found)]
	return c
}
