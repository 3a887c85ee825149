package sharedlog

import (
	"hash/crc32"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/bufferpool"
)

// Small batches are copied to the socket, since they are not worth a sendfile call each. A read that is sent
// therefore verifies them in the buffers from which they are sent, and reads each byte once. Beyond the
// budget of the buffers they are verified in place, and read again when they are sent.
const (
	// Batches under tinyBytes are joined in their buffer, since a write or a TLS record for each costs more.
	tinyBytes = 4 << 10
	// defaultBufferBytes is the default of LimitBuffers.
	defaultBufferBytes = 64 << 20
)

// sendBuffers is the budget of the buffers of one Store.
type sendBuffers struct {
	limit    int64
	used     atomic.Int64
	deferred atomic.Int64 // see deferred.go
}

// LimitBuffers bounds the memory for batches that wait to be sent. It comes before any other use of the
// Store.
func (s *Store) LimitBuffers(bytes int64) { s.buffers.limit = bytes }

// take reserves bytes, unless the budget is used up.
func (b *sendBuffers) take(bytes int64) bool {
	if b.used.Add(bytes) > b.limit {
		b.used.Add(-bytes)
		return false
	}
	return true
}

// load reads the small ones of the batches into buffers, and verifies them there. list has their pieces. It
// stops at a batch that is not intact, and verify finds out what is wrong with that one.
func (p *Pieces) load(batches []Batch, list []piece) {
	last := &list[len(list)-1]
	wanted := last.size // The read may end inside its last batch, which is verified whole.
	last.size = int64(batches[len(batches)-1].Size) - (last.position - batches[len(batches)-1].position)
	loaded := 0 // the first piece of the last buffer
	for i, isIntact := 0, true; i < len(list) && isIntact; {
		n, size, isTiny := 0, int64(0), list[i].size < tinyBytes
		for _, next := range list[i:] {
			if next.size >= SendBytes || next.size < tinyBytes != isTiny || size+next.size > spanBytes ||
				next.position != batches[i+n].position {
				break
			}
			n, size = n+1, size+next.size
		}
		switch {
		case n == 0:
			n = 1
		case isTiny:
			loaded, isIntact = i, p.loadTiny(batches[i:i+n], list[i:i+n], size)
		default:
			n, size = span(list[i:i+n], spanBytes)
			loaded, isIntact = i+n-1, p.loadSpan(batches[i:i+n], list[i:i+n], size)
		}
		i += n
	}
	if last.data != nil {
		for i := loaded; i < len(list); i++ {
			list[i].data = list[i].data[:int64(len(list[i].data))-(last.size-wanted)]
		}
	}
	last.size = wanted
}

// newBuffer returns memory that is valid until Close, or nil if the budget is used up.
func (p *Pieces) newBuffer(size int64) []byte {
	if !p.store.buffers.take(size) {
		return nil
	}
	memory := bufferpool.Take(int(size))
	p.buffers, p.charged = append(p.buffers, bufferpool.Own(memory)), p.charged+size
	return memory
}

// loadSpan reads batches that lie near each other with one call, and leaves the bytes between them in the
// buffer. It reports whether it has loaded all.
func (p *Pieces) loadSpan(batches []Batch, list []piece, size int64) bool {
	data := p.newBuffer(size)
	if data == nil || readFull(list[0].file, data, list[0].position) != nil {
		return false
	}
	for i := range list {
		own := data[list[i].position-list[0].position:][:list[i].size]
		if countIntact(batches[i:i+1], own) == 0 {
			return false
		}
		list[i].data = own
	}
	return true
}

// loadTiny is loadSpan for batches from anywhere, which it joins.
func (p *Pieces) loadTiny(batches []Batch, list []piece, size int64) bool {
	data := p.newBuffer(size)
	if data == nil {
		return false
	}
	if _, err := p.readStored(data, list[0].offset); err != nil || countIntact(batches, data) < len(batches) {
		return false
	}
	for i := range list {
		list[i].data = data[list[i].offset-list[0].offset:]
	}
	return true
}

// countIntact returns how many of the first batches are whole and intact in data, where they follow each
// other.
func countIntact(batches []Batch, data []byte) (intact int) {
	for ; intact < len(batches) && batches[intact].Size <= len(data); intact++ {
		b, own := &batches[intact], data[:batches[intact].Size]
		if h, ok := b.header(own); !ok || crc32.Checksum(own[crcStart:], castagnoli) != h.CRC {
			break
		}
		data = data[b.Size:]
	}
	return intact
}

// Memory returns the next bytes from an offset on if they are in a buffer, and else nil. They are valid until
// Close.
func (p *Pieces) Memory(offset int64) []byte {
	if list := p.from(offset); len(list) > 0 && list[0].data != nil && !p.isReplaced(offset) {
		return list[0].data[offset-list[0].offset:]
	}
	return nil
}

// IsMostlySmall reports whether most bytes are in batches that are copied, and not sent with sendfile.
// Verifying the next ones ahead of their read would then cost a second copy.
func (p *Pieces) IsMostlySmall() bool {
	small := int64(0)
	for i := range p.list {
		if p.list[i].handle != nil && p.list[i].size < SendBytes || p.list[i].data != nil {
			small += p.list[i].size
		}
	}
	return small >= p.Len()/2
}
