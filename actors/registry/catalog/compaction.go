package catalog

import (
	"bytes"
	"strings"
)

// maxRepairs bounds the reservations and the orphaned keys that one change writes in addition to its own.
const maxRepairs = 1000

// spellingRow is the row of Catalog.spellings which says that the log has a value under another spelling of
// a canonical key. No JSON text contains the separator.
func spellingRow(canonical, spelling string) string { return canonical + "\x00" + spelling }

// trackSpelling records which keys need a tombstone before a deletion survives compaction.
func (b *Builder) trackSpelling(k key, r Record) {
	if k.kind != kindSchema && k.kind != kindConfig && k.kind != kindMode && k.kind != kindContext {
		return
	}
	c := &b.state
	b.keyBuffer = k.appendTo(b.keyBuffer[:0])
	isCanonical := bytes.Equal(b.keyBuffer, r.Key)
	if isCanonical && c.spellings.Len() == 0 && c.orphans.Len() == 0 {
		return
	}
	canonical := string(b.keyBuffer)
	c.orphans.remove(canonical)
	switch {
	case len(r.Value) == 0:
		c.spellings.remove(spellingRow(canonical, string(r.Key)))
		if !isCanonical || len(c.tombstones(canonical)) > 1 {
			c.orphans.set(canonical, struct{}{})
		}
	case !isCanonical:
		c.spellings.set(spellingRow(canonical, string(r.Key)), struct{}{})
	}
}

// tombstones returns a tombstone for each spelling of a key. The canonical one is last.
func (c *Catalog) tombstones(canonical string) (records []Record) {
	prefix := spellingRow(canonical, "")
	for row := range c.spellings.from(prefix) {
		spelling, found := strings.CutPrefix(row, prefix)
		if !found {
			break
		}
		records = append(records, Record{Key: []byte(spelling)})
	}
	return append(records, Record{Key: []byte(canonical)})
}

// withRepairs returns the records of a change, preceded by those that make another registry's permanent
// deletions safe from compaction: the reservations of their IDs, and the tombstones that they lack.
func (c *Catalog) withRepairs(change ...Record) (records []Record) {
	for name := range c.unwritten.descending() {
		reserved, _ := c.reservations.get(name)
		if records = append(records, reserved.record()); len(records) >= maxRepairs {
			break
		}
	}
	for canonical := range c.orphans.from("") {
		if len(records) >= maxRepairs {
			break
		}
		records = append(records, c.tombstones(canonical)...)
	}
	return append(records, change...)
}
