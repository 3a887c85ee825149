package vfs

// memHole is a range that a write beyond the end of a file has skipped. It takes no space.
type memHole struct{ from, to int64 }

// allocated returns the space that the content takes.
func (c *memContent) allocated() int64 {
	bytes := c.size
	for _, h := range c.holes {
		bytes -= h.to - h.from
	}
	return bytes
}

// dropHoles removes a range from the holes. It makes a new list, since clones share the old one.
func (c *memContent) dropHoles(from, to int64) {
	var rest []memHole
	for _, h := range c.holes {
		if h.from < from {
			rest = append(rest, memHole{h.from, min(h.to, from)})
		}
		if h.to > to {
			rest = append(rest, memHole{max(h.from, to), h.to})
		}
	}
	c.holes = rest
}

// writableEnd returns the position up to which the disk has space for a write that begins at offset.
func (m *Mem) writableEnd(c *memContent, offset int64) int64 {
	if m.capacity == 0 {
		return 1 << 62
	}
	free := max(m.capacity-m.used, 0)
	for _, h := range c.holes {
		from := max(h.from, offset)
		if h.to-from > free {
			return from + free
		}
		free -= max(h.to-from, 0)
	}
	return max(c.size, offset) + free
}
