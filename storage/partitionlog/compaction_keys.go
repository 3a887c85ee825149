package partitionlog

import (
	"io"

	"github.com/chronik-go/chronik/protocol/batch"
)

// A pass numbers the records of the dirty part while it reads their keys, and marks each record that a later
// one supersedes. A record before the dirty part is superseded if its key occurs in the dirty part at all.
// That needs all keys in memory. If they do not fit, they are spilled to a keyFile, map by map:
//
//	1. dirty part       read once, as always: what a map holds is written when it is full
//	2. what is before   read once more than it would be else, so that its records have numbers and marks too
//	3. parts            of the keys, one after the other, each with a map of its own
//
// So the log is rewritten once, however many keys there are. Ending the pass when the map is full, and
// rewriting all earlier segments in every pass, would take a hundred times as long for ten times the keys.

// minRecords is how many records a pass may cover even with the smallest memory limit.
const minRecords = 1 << 16

// maxRecords returns how many records the bitset may cover: it gets a quarter of the memory for keys.
func (c *Compaction) maxRecords() uint64 { return max(minRecords, uint64(c.maxBytes)/4*8) }

// mapKeys takes one batch of the dirty part into the map.
func (c *Compaction) mapKeys() error {
	if !c.putKeys() {
		return c.beginWriting()
	}
	b := c.held
	c.held = nil
	if b == nil {
		for c.at < len(c.spans) && c.spans[c.at].end <= c.first {
			c.at++
		}
		var err error
		if b, err = c.nextBatch(&c.reader, &c.at, c.first); err == io.EOF {
			return c.beginCleaning()
		} else if err != nil {
			return err
		}
		if c.reachedLimit(b, c.mapped) || c.records > 0 && c.records+c.before >= c.maxRecords() {
			c.end = min(c.end, b.BaseOffset())
		}
		c.mapped += int64(len(b))
	}
	switch {
	case b.BaseOffset() >= c.end:
		return c.beginCleaning()
	case b.LastOffset() < max(c.first, c.view.start) || b.IsControl():
		return nil
	case b.IsTransactional() && c.outcomes == nil:
		c.held = b
		return c.beginResolving()
	}
	number := c.records
	c.readKeys(b)
	c.noteRun(b, number)
	return nil
}

// readKeys gives the records of a batch their numbers, and takes their keys to where putKeys finds them. A
// batch that nobody can read supersedes nothing, and neither does one that was aborted. Batches below the log
// start get no numbers, since the reader may skip them in one phase and not in another.
func (c *Compaction) readKeys(b batch.Batch) {
	if c.outcomes.aborted(b) || b.LastOffset() < c.view.start {
		return
	}
	keys, number := c.batchKeys[:0], c.records
	err := b.Entries(func(e batch.Entry) bool {
		if e.Key != nil && e.Offset < c.end {
			key := hashOf(e.Key)
			key.number, key.offset = number, e.Offset
			keys = append(keys, key)
		}
		number++
		return true
	})
	c.batchKeys = keys
	if err == nil {
		c.records, c.unput = number, keys
	}
}

// putKeys takes the keys that were read into the map, and returns false when that is full.
func (c *Compaction) putKeys() bool {
	for len(c.unput) > 0 {
		if !c.keys.put(c.unput[0], &c.superseded) {
			return false
		}
		c.unput = c.unput[1:]
	}
	return true
}

// beginWriting has the full map written to the file of keys. If marks for all that is before would take too
// much memory the pass ends here instead.
func (c *Compaction) beginWriting() error {
	if c.keyFile == nil {
		size := int64(0)
		for _, sp := range c.spans {
			if sp.end > c.pass.Cleaned && sp.end <= c.first {
				size += sp.size
			}
		}
		c.before = uint64(float64(size) / float64(c.mapped) * float64(c.records)) // about
		if c.before+c.records > c.maxRecords() {
			c.end, c.unput = c.unput[0].offset, nil
			return c.beginCleaning()
		}
		var err error
		if c.keyFile, err = c.log.files.newKeyFile(); err != nil {
			return err
		}
	}
	c.writeMap(&c.keyFile.maps, c.mapKeys)
	return nil
}

// writeMap writes the map to the file of keys, part by part, and then goes on with an empty one.
func (c *Compaction) writeMap(to *[]writtenMap, then func() error) {
	written := writtenMap{at: c.keyFile.size}
	c.run = func() error {
		n, err := c.keyFile.write(c.keys, &written)
		c.moved += n
		c.Written += n
		if err == nil && len(written.ends) == c.keys.parts() {
			*to = append(*to, written)
			c.keys.clear()
			c.run = then
		}
		return err
	}
}

// beginCleaning goes over to writing the log.
func (c *Compaction) beginCleaning() error {
	c.reader.close()
	if c.end <= c.from && !c.purging {
		c.Stalled = c.Passes == 1
		return c.finish() // a transaction that is not decided begins here
	}
	if c.outcomes == nil {
		c.outcomes = &outcomes{}
	}
	c.skipCleaned()
	c.cleaned, c.cleanedBefore = 0, c.records
	if c.keyFile == nil {
		c.run = c.clean
		return nil
	}
	c.writeMap(&c.keyFile.maps, c.mapBefore)
	return nil
}

// mapBefore takes one batch of what is before the dirty part into the map.
func (c *Compaction) mapBefore() error {
	if !c.putKeys() {
		c.writeMap(&c.keyFile.older, c.mapBefore)
		return nil
	}
	if c.at < len(c.spans) && (c.reader.open() || c.spans[c.at].base < c.first) {
		b, err := c.nextBatch(&c.reader, &c.at, 0)
		if err == nil && b.LastOffset() < c.first {
			if !b.IsControl() {
				c.readKeys(b)
			}
			return nil
		}
		if err != nil && err != io.EOF {
			return err
		}
	}
	c.reader.close()
	c.skipCleaned()
	c.writeMap(&c.keyFile.older, c.markParts())
	return nil
}

// markParts returns what marks the superseded records of one part of the keys after the other, and then goes
// over to writing the log.
func (c *Compaction) markParts() func() error {
	part := 0
	return func() error {
		if err := c.markPart(part); err != nil {
			return err
		}
		if part++; part == c.keys.parts() {
			c.keyFile.close()
			c.run = c.clean
		}
		return nil
	}
}

// markPart marks the superseded records of one part. If the part happens to have too many keys for the map,
// they are loaded in rounds, and all earlier keys are compared with each round.
func (c *Compaction) markPart(part int) error {
	read := func(n int64, err error) error {
		c.moved += n
		c.Read += n
		return err
	}
	for done, all := 0, c.keyFile.count(part); done < all; {
		keys, next := c.keys.lend(all-done), done
		err := read(c.keyFile.each(part, done, func(key hashedKey) bool {
			if !keys.put(key, &c.superseded) {
				return false
			}
			next++
			return true
		}))
		if err != nil {
			return err
		}
		at := 0
		err = read(c.keyFile.each(part, 0, func(key hashedKey) bool {
			if at == done {
				return false
			}
			if keys.has(key) {
				c.superseded.add(key.number)
			}
			at++
			return true
		}))
		if err != nil {
			return err
		}
		done = next
	}
	return nil
}

// nextToClean returns the counter that holds the number of b's first record. It returns nil if the records of
// b have no numbers, in which case the key map decides whether they are superseded.
func (c *Compaction) nextToClean(b batch.Batch) *uint64 {
	switch {
	case b.LastOffset() < c.view.start:
	case b.LastOffset() >= c.first:
		return &c.cleaned
	case c.keyFile != nil:
		return &c.cleanedBefore
	}
	return nil
}

// isSuperseded reports whether a later record has the same key as record number *next+after.
func (c *Compaction) isSuperseded(next *uint64, after int, key []byte) bool {
	if next == nil {
		return c.keys.has(hashOf(key))
	}
	return c.superseded.has(*next + uint64(after))
}

// reachedLimit reports whether a pass that has read the given number of bytes must end before b.
func (c *Compaction) reachedLimit(b batch.Batch, read int64) bool {
	return c.pass.Limit > 0 && read >= c.pass.Limit && b.BaseOffset() > c.first
}
