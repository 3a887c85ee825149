package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/tests/harness/logcheck"
)

// Kind is what kind of anomaly it is; the package comment explains them.
type Kind = logcheck.Kind

// The kinds of anomalies.
const (
	LostWrite    Kind = logcheck.LostWrite
	Duplicate    Kind = logcheck.Duplicate
	Reordered    Kind = logcheck.Reordered
	Inconsistent Kind = logcheck.Inconsistent
	AbortedRead  Kind = "aborted read"
	Torn         Kind = "torn transaction"
	Skipped      Kind = "skipped record"
	Backward     Kind = "backward read"
	Phantom      Kind = "phantom"
)

// Anomaly is something that must not be.
type Anomaly = logcheck.Violation

// origin is where a value comes from.
type origin struct {
	transaction int
	write       *Write
}

// checker is a history with what is looked up in it.
type checker struct {
	*History
	origins map[Value]origin
	final   map[Place][]Seen // ascending by offset
	at      map[Value][]Seen // where each value is in the end
	logs    logcheck.Checker
	found   []Anomaly
}

// Check returns all anomalies of a history, grouped by kind.
func Check(h *History) []Anomaly {
	c := &checker{
		History: h, origins: map[Value]origin{}, final: map[Place][]Seen{}, at: map[Value][]Seen{},
	}
	c.index()
	c.checkTransactions()
	for i := range h.Readers {
		c.checkReader(&h.Readers[i])
	}
	c.checkFinal()
	slices.SortStableFunc(c.found, func(a, b Anomaly) int { return cmp.Compare(a.Kind, b.Kind) })
	return c.found
}

func (c *checker) report(kind Kind, format string, args ...any) {
	c.found = append(c.found, Anomaly{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

func (c *checker) index() {
	for i := range c.Transactions {
		for j := range c.Transactions[i].Writes {
			w := &c.Transactions[i].Writes[j]
			c.origins[w.Value] = origin{i, w}
		}
	}
	for _, one := range c.Final {
		c.final[one.Place] = append(c.final[one.Place], one)
		c.at[one.Value] = append(c.at[one.Value], one)
	}
	for _, list := range c.final {
		slices.SortStableFunc(list, func(a, b Seen) int { return cmp.Compare(a.Offset, b.Offset) })
	}
}

// checkFinal compares what is there in the end with all that was acknowledged or read.
func (c *checker) checkFinal() {
	logs := map[string][]logcheck.Entry{}
	for _, from := range c.origins {
		logs[from.write.Place.String()] = nil
	}
	for place, list := range c.final {
		for _, seen := range list {
			c.isCommitted("the final reader", seen)
			entry := logcheck.Entry{Offset: seen.Offset, Record: seen.Value}
			logs[place.String()] = append(logs[place.String()], entry)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		c.logs.Compare(name, "the final reader", logcheck.Everything, logs[name])
	}
	c.found = append(c.found, c.logs.Violations()...)
}

func (c *checker) promise(seen Seen) {
	c.logs.Promise(seen.Place.String(), logcheck.Entry{Offset: seen.Offset, Record: seen.Value})
}

// isCommitted checks that a reader may have got a record.
func (c *checker) isCommitted(reader string, one Seen) bool {
	from, known := c.origins[one.Value]
	switch {
	case !known || from.write.Place != one.Place:
		c.report(Phantom, "%s got %s at %v, where nobody wrote it", reader, one.Value, one)
	case c.Transactions[from.transaction].Outcome == Aborted:
		c.report(AbortedRead, "%s got %s at %v, of aborted transaction %d",
			reader, one.Value, one, from.transaction)
	default:
		return true
	}
	return false
}

// checkTransactions checks whether each transaction is there as a whole, or not at all. One that is committed
// and of which nothing is there has lost writes; one of which some is there is torn, and if it is committed
// has lost the others.
func (c *checker) checkTransactions() {
	for i := range c.Transactions {
		t := &c.Transactions[i]
		var missing []Value
		for _, w := range t.Writes {
			if len(c.at[w.Value]) == 0 {
				missing = append(missing, w.Value)
			} else if w.Offset != Unknown && t.Outcome != Aborted {
				c.promise(Seen{w.Place, w.Offset, w.Value})
			}
		}
		if len(missing) == 0 || t.Outcome == Aborted {
			continue
		}
		if len(missing) < len(t.Writes) {
			c.report(Torn, "of transaction %d with %d records %v are missing", i, len(t.Writes), missing)
		}
		if t.Outcome == Committed {
			c.report(LostWrite, "committed transaction %d lacks %v", i, missing)
		}
	}
}

// checkReader checks whether a reader got, between the first and the last record of each place, exactly what
// is there in the end.
func (c *checker) checkReader(r *Reader) {
	at := map[Place]int{} // index into final of the next record that the reader must get
	for _, one := range r.Seen {
		list := c.final[one.Place]
		index, there := slices.BinarySearchFunc(list, one.Offset, func(s Seen, at int64) int {
			return cmp.Compare(s.Offset, at)
		})
		next, began := at[one.Place]
		switch {
		case !there:
			if c.isCommitted(r.Name, one) {
				c.promise(one)
			}
			continue
		case list[index].Value != one.Value:
			c.report(Inconsistent, "%s got %s at %v, where %s is in the end",
				r.Name, one.Value, one, list[index].Value)
		case began && index < next:
			c.report(Backward, "%s got %s at %v again or too late", r.Name, one.Value, one)
			continue
		case began && index > next:
			c.report(Skipped, "%s went from before %v to %v and past %d records",
				r.Name, list[next], one, index-next)
		}
		at[one.Place] = index + 1
	}
}
