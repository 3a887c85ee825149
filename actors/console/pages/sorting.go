package pages

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"strings"
)

// columnSpec describes the heading of a table column.
type columnSpec struct {
	key        string // The name in URLs (sort=lag, or sort=-lag to descend). It is empty for a plain column.
	title      string
	numeric    bool // The column is aligned to the right.
	descending bool // This is the direction after the first click.
	isDefault  bool
}

// sortKey is the value of a cell. Keys are compared by number and then by text.
type sortKey struct {
	known  bool // Unknown values come last in both directions.
	number float64
	text   string
}

// column is a column of a table whose rows have type T.
type column[T any] struct {
	*columnSpec
	sortKey func(T) sortKey
}

// textColumn sorts without regard to letter case, and numbers in the text by value: orders-9, orders-10.
func textColumn[T any](key, title string, value func(T) string) column[T] {
	return column[T]{&columnSpec{key: key, title: title}, func(row T) sortKey {
		text := value(row)
		return sortKey{known: text != "", text: text}
	}}
}

type quantity interface {
	~int | ~int32 | ~int64 | ~uint64 | ~float64
}

// numberColumn sorts by a number, the largest first. NaN means unknown.
func numberColumn[T any, N quantity](key, title string, value func(T) N) column[T] {
	return column[T]{&columnSpec{key: key, title: title, numeric: true, descending: true}, func(row T) sortKey {
		number := float64(value(row))
		return sortKey{known: !math.IsNaN(number), number: number}
	}}
}

// optionalColumn is like numberColumn, for a number that is nil if it is unknown.
func optionalColumn[T any, N quantity](key, title string, value func(T) *N) column[T] {
	return numberColumn(key, title, func(row T) float64 {
		if number := value(row); number != nil {
			return float64(*number)
		}
		return math.NaN()
	})
}

// plainColumn cannot be sorted. It is for buttons and descriptions.
func plainColumn[T any](title string) column[T] {
	return column[T]{columnSpec: &columnSpec{title: title}}
}

// plainNumberColumn is like plainColumn, but aligned to the right.
func plainNumberColumn[T any](title string) column[T] {
	return column[T]{columnSpec: &columnSpec{title: title, numeric: true}}
}

// byDefault makes the column the one to sort by if the URL names none.
func (c column[T]) byDefault() column[T] {
	c.isDefault = true
	return c
}

// ascending makes the smallest number come first, which suits ids.
func (c column[T]) ascending() column[T] {
	c.descending = false
	return c
}

// left aligns the heading of a numeric column to the left, for cells that show the number as words.
func (c column[T]) left() column[T] {
	c.numeric = false
	return c
}

func specsOf[T any](columns []column[T]) []*columnSpec {
	specs := make([]*columnSpec, len(columns))
	for i, c := range columns {
		specs[i] = c.columnSpec
	}
	return specs
}

// sortOrder is the order in which a URL asks for the rows of a table.
type sortOrder struct {
	columns    []*columnSpec
	sorted     bool // If it is false, the rows stay in their order.
	by         int  // The index of the column to sort by.
	descending bool
	query      url.Values
	prefix     string // It precedes the names of this table's URL parameters.
}

// sortOrderOf reads the URL parameter prefix+"sort". An unknown column gives a note and the default order.
func sortOrderOf(v *pageRequest, prefix string, columns []*columnSpec) sortOrder {
	o := sortOrder{columns: columns, query: v.query, prefix: prefix}
	key, descending := strings.CutPrefix(strings.ToLower(strings.TrimSpace(v.query.Get(prefix+"sort"))), "-")
	var keys []string
	for i, c := range columns {
		switch {
		case c.key == "":
			continue
		case c.key == key:
			o.sorted, o.by, o.descending = true, i, descending
			return o
		case c.isDefault:
			o.sorted, o.by, o.descending = true, i, c.descending
		}
		keys = append(keys, c.key)
	}
	if key != "" && len(keys) > 0 {
		v.note("The table cannot be sorted by “" + key + "”, only by " + strings.Join(keys, ", ") + ".")
	}
	return o
}

func (o sortOrder) compare(a, b sortKey) int {
	switch {
	case !a.known && !b.known:
		return 0
	case !a.known:
		return 1
	case !b.known:
		return -1
	case o.descending:
		a, b = b, a
	}
	return cmp.Or(cmp.Compare(a.number, b.number), compareNatural(a.text, b.text))
}

// heading is what the template "columns" needs of a column.
type heading struct {
	Title   string
	Numeric bool
	ID      string // The id of the link, by which the next page returns the focus to it.
	Link    string // It sorts by the column or reverses the order, and is empty for a plain column.
	Sorted  string // The value of aria-sort, or empty.
}

// Headings returns the headings of the table. Their links lead to its first page and keep the rest of the
// URL.
func (o sortOrder) Headings() []heading {
	headings := make([]heading, len(o.columns))
	for i, c := range o.columns {
		h := &headings[i]
		h.Title, h.Numeric = c.title, c.numeric
		if c.key == "" {
			continue
		}
		next, descending := c.key, c.descending
		if o.sorted && i == o.by {
			h.Sorted, descending = "ascending", !o.descending
			if o.descending {
				h.Sorted = "descending"
			}
		}
		if descending {
			next = "-" + next
		}
		h.ID, h.Link = o.prefix+"sort-"+c.key, linkWith(o.query, o.prefix+"sort", next, o.prefix+"page")
	}
	return headings
}

// linkWith returns a relative URL with the parameters of query, of which one is set and some are dropped.
func linkWith(query url.Values, key, value string, drop ...string) string {
	changed := queryWithout(query, drop...)
	changed.Set(key, value)
	return "?" + changed.Encode()
}

func queryWithout(query url.Values, keys ...string) url.Values {
	rest := url.Values{}
	maps.Copy(rest, query)
	for _, key := range keys {
		rest.Del(key)
	}
	return rest
}

// compareNatural ignores letter case and compares runs of digits by value. Package x/text/collate can do that
// too, but its tables would add more than a megabyte to the program.
func compareNatural(a, b string) int {
	x, y := strings.ToLower(a), strings.ToLower(b)
	for x != "" && y != "" {
		i, j := leadingDigits(x), leadingDigits(y)
		order := cmp.Compare(x[0], y[0])
		if i > 0 && j > 0 {
			m, n := strings.TrimLeft(x[:i], "0"), strings.TrimLeft(y[:j], "0")
			order = cmp.Or(cmp.Compare(len(m), len(n)), strings.Compare(m, n))
		}
		if order != 0 {
			return order
		}
		x, y = x[max(i, 1):], y[max(j, 1):]
	}
	return cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(a, b))
}

func leadingDigits(text string) int { return len(text) - len(strings.TrimLeft(text, "0123456789")) }

// sampled converts a figure of a summary. It returns nil if the figure is unknown.
func sampled[N quantity](figure float64) *N {
	if math.IsNaN(figure) {
		return nil
	}
	return new(N(figure))
}
