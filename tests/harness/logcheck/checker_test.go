package logcheck

import (
	"errors"
	"testing"
)

// logOf returns a log with the records of one writer. A negative number leaves an offset out.
func logOf(numbers ...int64) (entries []Entry) {
	for offset, number := range numbers {
		if number >= 0 {
			entries = append(entries, Entry{int64(offset), Record{"writer", number}})
		}
	}
	return entries
}

func TestEachRuleIsChecked(t *testing.T) {
	compare := func(numbers ...int64) func(*Checker) {
		return func(c *Checker) { c.Compare("orders-0", "node 1", Everything, logOf(numbers...)) }
	}
	endanger := func(c *Checker) { c.Endanger("orders-0", Range{1, 3}) }
	report := func(c *Checker) { c.Reported("orders-0") }
	repair := func(c *Checker) { c.Repaired("orders-0") }
	outdate := func(c *Checker) { c.Outdated("orders-0", Record{"writer", 3}) }
	order := func(o Order) func(*Checker) {
		return func(c *Checker) { c.OrderOf = func(string) Order { return o } }
	}
	type steps = []func(*Checker)
	for name, test := range map[string]struct {
		steps steps
		want  error
	}{
		"all is there":                {steps{compare(0, 1, 2, 5), compare(0, 1, 2, 5, 6)}, nil},
		"a record is missing":         {steps{compare(0, 1)}, LostWrite},
		"a record has moved":          {steps{compare(0, 1, -1, 2)}, Inconsistent},
		"a replica has fewer records": {steps{compare(0, 1, 2, 3, 4), compare(0, 1, 2, -1, 4)}, LostWrite},
		"a replica has more records":  {steps{compare(0, 1, 2, -1, 4), compare(0, 1, 2, 3, 4)}, Inconsistent},
		"a loss is reported":          {steps{endanger, report, compare(0, -1, -1, 3), repair, compare(0, -1, -1, 3)}, nil},
		"a loss is reported late":     {steps{endanger, compare(0, 1), report}, Unreported},
		"a report is too early":       {steps{report, endanger, compare(0, 1)}, Unreported},
		"a majority had the record":   {steps{endanger, report, compare(-1, 1, 2)}, LostWrite},
		"a majority has it again":     {steps{endanger, report, repair, compare(0, 1)}, LostWrite},
		"a lost offset is used again": {steps{endanger, report, compare(0, 1), compare(0, 1, 3)}, Inconsistent},
		"an outdated record is kept":  {steps{outdate, endanger, report, compare(0, 1, 3)}, nil},
		"that is not reported":        {steps{outdate, endanger, compare(0, 1, 3)}, Inconsistent},
		"a lost record returns":       {steps{endanger, report, compare(0, 1), compare(0, 1, 2)}, Inconsistent},
		"a record is there twice":     {steps{compare(0, 1, 2, 2)}, Duplicate},
		"a retry is permitted":        {steps{order(Repeating), compare(0, 1, 2, 3, 3, 4)}, nil},
		"records have changed places": {steps{compare(0, 1, 2, 4, 3)}, Reordered},
		"a sequence has a gap":        {steps{order(Consecutive), compare(0, 1, 2, 4)}, Reordered},
	} {
		c := new(Checker)
		for _, e := range logOf(0, 1, 2) {
			c.Promise("orders-0", e)
		}
		for _, step := range test.steps {
			step(c)
		}
		if err := c.Err(); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func TestOnlyTheComparedRangeHasToBeThere(t *testing.T) {
	c, log := new(Checker), logOf(0, 1, 2, 3)
	for _, e := range log {
		c.Promise("orders-0", e)
	}
	if c.Compare("orders-0", "node 1", Range{1, 3}, log[1:3]); c.Err() != nil || c.End("orders-0") != 4 {
		t.Errorf("got %v and the end %d", c.Err(), c.End("orders-0"))
	}
}
