package logcheck

import (
	"fmt"
	"math"
	"slices"
	"sync"
)

// Record names a record by its writer, and by its position among the records of that writer.
type Record struct {
	Writer string
	Number int64
}

// String formats a record as clients write it.
func (r Record) String() string { return fmt.Sprintf("%s %d", r.Writer, r.Number) }

// Entry is a record at its offset.
type Entry struct {
	Offset int64
	Record Record
}

// Range has the offsets from First up to, and without, End.
type Range struct{ First, End int64 }

// Everything is the range of a log from which nothing was deleted, and to which nobody writes.
var Everything = Range{0, math.MaxInt64}

func (r Range) has(offset int64) bool { return r.First <= offset && offset < r.End }

// Kind says which rule is broken. It is the error that a Violation wraps.
type Kind string

// These are the kinds of violations.
const (
	Inconsistent Kind = "inconsistent offsets" // rule 1
	LostWrite    Kind = "lost write"           // rule 2
	Unreported   Kind = "unreported loss"      // rule 3
	Duplicate    Kind = "duplicate"
	Reordered    Kind = "reordered"
)

// Error implements error.
func (k Kind) Error() string { return string(k) }

// Violation is one case of a broken rule.
type Violation struct {
	Kind Kind
	Text string
}

// Error implements error.
func (v Violation) Error() string { return string(v.Kind) + ": " + v.Text }

// Unwrap returns the kind.
func (v Violation) Unwrap() error { return v.Kind }

// Order says what a partition may have of the records of one writer.
type Order int

// In each order, the numbers of a writer's records rise where they first appear.
const (
	Ascending   Order = iota // Each record is there once at most.
	Consecutive              // In addition none is left out, beginning with number 0.
	Repeating                // A retry may have stored a record again.
)

// maxViolations bounds the violations that are kept. One is enough to fail.
const maxViolations = 20

// Checker has the promises of all partitions. Its zero value is ready for use.
type Checker struct {
	// OrderOf returns the order of a writer. If it is nil, all are Ascending.
	OrderOf func(writer string) Order

	mu         sync.Mutex
	partitions map[string]*partition
	violations []Violation
}

type partition struct {
	name     string
	records  map[int64]Record // the promised ones, by offset
	offsets  map[Record]int64 // the inverse, without Repeating writers
	lost     map[int64]bool   // promised offsets whose loss has been seen, and was permitted
	outdated map[Record]bool  // see Checker.Outdated
	complete []Range          // in which a Compare has seen every record
	dangers  []danger
	end      int64
}

// danger is a range that no intact majority holds.
type danger struct {
	Range
	isReported bool
}

// lock returns a partition, with the checker locked.
func (c *Checker) lock(name string) *partition {
	c.mu.Lock()
	if c.partitions == nil {
		c.partitions = map[string]*partition{}
	}
	if c.partitions[name] == nil {
		c.partitions[name] = &partition{
			name: name, records: map[int64]Record{}, offsets: map[Record]int64{}, lost: map[int64]bool{},
			outdated: map[Record]bool{},
		}
	}
	return c.partitions[name]
}

func (c *Checker) violate(kind Kind, p *partition, format string, values ...any) {
	if len(c.violations) < maxViolations {
		c.violations = append(c.violations, Violation{kind, p.name + ": " + fmt.Sprintf(format, values...)})
	}
}

func (c *Checker) orderOf(r Record) Order {
	if c.OrderOf == nil {
		return Ascending
	}
	return c.OrderOf(r.Writer)
}

// Violations returns the first violations, in the order in which they were found.
func (c *Checker) Violations() []Violation {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.violations)
}

// Err returns the first violation, or nil.
func (c *Checker) Err() error {
	if all := c.Violations(); len(all) > 0 {
		return all[0]
	}
	return nil
}

// Promise notes that a producer or a consumer has learned the offset of a record.
func (c *Checker) Promise(partition string, e Entry) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	c.promise(p, "a client", e)
}

func (c *Checker) promise(p *partition, who string, e Entry) {
	before, isTaken := p.records[e.Offset]
	offset, isPlaced := p.offsets[e.Record]
	switch {
	case isTaken && before != e.Record:
		c.violate(Inconsistent, p, "%s has %v at offset %d, which had %v", who, e.Record, e.Offset, before)
	case isTaken:
	case isPlaced:
		c.violate(Inconsistent, p, "%s has %v at offset %d, which was at %d", who, e.Record, e.Offset, offset)
	case slices.ContainsFunc(p.complete, func(r Range) bool { return r.has(e.Offset) }):
		c.violate(Inconsistent, p, "%s has %v at offset %d, which a replica lacked", who, e.Record, e.Offset)
	default:
		if p.records[e.Offset], p.end = e.Record, max(p.end, e.Offset+1); c.orderOf(e.Record) != Repeating {
			p.offsets[e.Record] = e.Offset
		}
	}
}

// End returns the offset after the highest promised one.
func (c *Checker) End(partition string) int64 {
	p := c.lock(partition)
	defer c.mu.Unlock()
	return p.end
}

// Endanger says that no intact majority holds a range. Its records may be lost once Reported follows.
func (c *Checker) Endanger(partition string, offsets Range) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	p.dangers = append(p.dangers, danger{Range: offsets})
}

// Outdated names a record that was sent before a loss is reported, and never acknowledged. A deposed leader
// may have it where its successor has acknowledged another one. If all copies of that one are lost, no disk
// can tell, so the outdated record may take its offset once the loss is reported.
func (c *Checker) Outdated(partition string, r Record) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	p.outdated[r] = true
}

// Reported says that the cluster has reported a loss in a partition.
func (c *Checker) Reported(partition string) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	for i := range p.dangers {
		p.dangers[i].isReported = true
	}
}

// Repaired says that an intact majority holds all that is left of a partition.
func (c *Checker) Repaired(partition string) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	p.dangers = nil
}

// Lost returns the number of records whose loss was permitted, and has been seen.
func (c *Checker) Lost() (records int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.partitions {
		records += len(p.lost)
	}
	return records
}
