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
	sortOrder[T]
	Rows   []T
	Search string // what was searched for
	Found  int
	All    int
	Page   int // from 1
	Pages  int
}

// listOf returns the main table of a page, as the URL parameters q, sort and page select it. The function
// text returns what a row is found by.
func listOf[T any](v *pageRequest, all []T, text func(T) string, columns ...column[T]) list[T] {
	return searchList(v, all, text, columns).paged()
}

// tableOf returns a further table of a page. It has no search, and its URL parameters are NAME-sort and
// NAME-page.
func tableOf[T any](v *pageRequest, name string, all []T, columns ...column[T]) list[T] {
	return list[T]{sortOrder: sortOrderOf(v, name+"-", columns), Rows: slices.Clone(all), All: len(all)}.paged()
}

// measuredListOf is like listOf, for rows whose exact figures are too costly to request for the whole list.
// The rows come with the figures of the last sample, and measure replaces those with current ones. It is
// called for the rows that lack the figure to sort by, and for the rows of the page.
func measuredListOf[T any](
	v *pageRequest, all []*T, text func(*T) string, measure func([]*T) error, columns ...column[*T],
) (list[*T], error) {
	measured := map[*T]bool{}
	measureExcept := func(rows []*T, skip func(*T) bool) error {
		rows = slices.DeleteFunc(slices.Clone(rows), skip)
		if len(rows) == 0 {
			return nil
		}
		for _, row := range rows {
			measured[row] = true
		}
		return measure(rows)
	}
	l := searchList(v, all, text, columns)
	if len(l.Rows) > rowsOfPage && l.by.known != nil {
		if err := measureExcept(l.Rows, l.by.known); err != nil {
			return l, err
		}
	}
	l = l.paged()
	err := measureExcept(l.Rows, func(row *T) bool { return measured[row] })
	l.sort(l.Rows)
	return l, err
}

// searchList returns a list with all rows that contain the words of the URL parameter q.
func searchList[T any](v *pageRequest, all []T, text func(T) string, columns []column[T]) list[T] {
	l := list[T]{sortOrder: sortOrderOf(v, "", columns), All: len(all)}
	l.Search = strings.TrimSpace(v.query.Get("q"))
	words := strings.Fields(strings.ToLower(l.Search))
	l.Rows = slices.DeleteFunc(slices.Clone(all), func(row T) bool {
		return len(words) > 0 && !containsAll(strings.ToLower(text(row)), words)
	})
	return l
}

func containsAll(text string, words []string) bool {
	for _, word := range words {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// paged sorts the rows, and keeps those of the page that is nearest to the requested one.
func (l list[T]) paged() list[T] {
	l.sort(l.Rows)
	l.Found, l.Pages = len(l.Rows), max(1, (len(l.Rows)+rowsOfPage-1)/rowsOfPage)
	wanted, _ := strconv.Atoi(l.query.Get(l.prefix + "page")) // Anything but a number means the first page.
	l.Page = min(max(wanted, 1), l.Pages)
	first := (l.Page - 1) * rowsOfPage
	l.Rows = l.Rows[first:min(first+rowsOfPage, l.Found)]
	return l
}

// Previous returns the relative URL of the previous page, or "" on the first one.
func (l list[T]) Previous() string { return l.link(l.Page - 1) }

// Next returns the relative URL of the next page, or "" on the last one.
func (l list[T]) Next() string { return l.link(l.Page + 1) }

func (l list[T]) link(page int) string {
	if page < 1 || page > l.Pages {
		return ""
	}
	return linkWith(l.query, l.prefix+"page", strconv.Itoa(page))
}

// PagerID returns a prefix for the ids of the pager's links, which is unique on the page.
func (l list[T]) PagerID() string { return l.prefix + "page" }

// Kept returns the URL parameters that a new search keeps.
func (l list[T]) Kept() url.Values { return queryWithout(l.query, "q", "page") }
