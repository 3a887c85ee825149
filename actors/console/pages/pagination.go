package pages

import (
	"net/url"
	"strconv"
	"strings"
)

// rowsOfPage is how many rows of a long list are shown at once.
const rowsOfPage = 50

// list is the part of a long list that a page shows. Search and paging are parts of the address, so that they
// work without scripts and can be shared.
type list[T any] struct {
	Rows   []T
	Search string // what was searched for
	Found  int
	All    int
	Page   int // from 1
	Pages  int
	query  url.Values
}

// listOf searches a list for the words of the field q and returns the wanted page. Text is what a row is
// found by.
func listOf[T any](v *pageRequest, all []T, text func(T) string) list[T] {
	l := list[T]{All: len(all), Search: strings.TrimSpace(v.query.Get("q")), query: v.query}
	found := all
	if words := strings.Fields(strings.ToLower(l.Search)); len(words) > 0 {
		found = nil
		for _, one := range all {
			if containsAll(strings.ToLower(text(one)), words) {
				found = append(found, one)
			}
		}
	}
	l.Found, l.Pages = len(found), max(1, (len(found)+rowsOfPage-1)/rowsOfPage)
	wanted, _ := strconv.Atoi(v.query.Get("page")) // what is no number is the first page
	l.Page = min(max(wanted, 1), l.Pages)
	first := (l.Page - 1) * rowsOfPage
	l.Rows = found[first:min(first+rowsOfPage, len(found))]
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

// Link returns the address of another page of the list, from the page itself.
func (l list[T]) Link(page int) string {
	query := url.Values{}
	for key, values := range l.query {
		query[key] = values
	}
	query.Set("page", strconv.Itoa(page))
	return "?" + query.Encode()
}

// Before and After return the addresses of the neighbours, "" where there is none.
func (l list[T]) Before() string {
	if l.Page <= 1 {
		return ""
	}
	return l.Link(l.Page - 1)
}

// After is explained at Before.
func (l list[T]) After() string {
	if l.Page >= l.Pages {
		return ""
	}
	return l.Link(l.Page + 1)
}
