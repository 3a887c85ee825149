package sharedlog

import (
	"hash/crc32"
	"math/bits"
	"sync"
	"sync/atomic"
)

// Small batches are copied to the socket, since they are not worth a sendfile call each. A consumer's read
// therefore verifies them in the buffers from which they are sent, and reads each byte once. Beyond the
// budget of the buffers they are verified in place, and read again when they are sent.
const (
	// Buffers have the powers of two from smallestBuffer to spanBytes as their sizes.
	smallestBuffer = 1 << 10
	bufferSizes    = 9
	// defaultBufferBytes is the default of LimitBuffers.
	defaultBufferBytes = 64 << 20
)

var bufferPools [bufferSizes]sync.Pool

// sendBuffers is the budget of the buffers of one Store.
type sendBuffers struct {
	limit int64
	used  atomic.Int64
}

// LimitBuffers bounds the memory for batches that wait to be sent. It comes before any other use of the
// Store.
func (s *Store) LimitBuffers(bytes int64) { s.buffers.limit = bytes }

func sizeClass(size int) int { return bits.Len(uint((size - 1) / smallestBuffer)) }

// get returns a buffer of at least that size, or nil if the budget is used up.
func (b *sendBuffers) get(size int) *[]byte {
	class := sizeClass(size)
	if size = smallestBuffer << class; b.used.Add(int64(size)) > b.limit {
		b.used.Add(-int64(size))
		return nil
	}
	if buffer, found := bufferPools[class].Get().(*[]byte); found {
		return buffer
	}
	return new(make([]byte, size))
}

func (b *sendBuffers) put(buffer *[]byte) {
	b.used.Add(-int64(len(*buffer)))
	bufferPools[sizeClass(len(*buffer))].Put(buffer)
}

// load reads the small ones of the batches into buffers, and verifies them there. list has their pieces. It
// stops at a batch that is not intact, and verify finds out what is wrong with that one.
func (p *Pieces) load(batches []Batch, list []piece) {
	for len(batches) > 0 {
		n, size := 0, 0
		for ; n < len(batches) && batches[n].Size < SendBytes && size+batches[n].Size <= spanBytes &&
			list[n].position == batches[n].position; n++ {
			size += batches[n].Size
		}
		if n > 0 && !p.loadTogether(batches[:n], list[:n], size) {
			return
		}
		batches, list = batches[max(n, 1):], list[max(n, 1):]
	}
}

// loadTogether loads batches of a total size into one buffer, and reports whether it has.
func (p *Pieces) loadTogether(batches []Batch, list []piece, size int) bool {
	buffer := p.store.buffers.get(size)
	if buffer == nil {
		return false
	}
	p.buffers = append(p.buffers, buffer)
	data, last := (*buffer)[:size], &list[len(list)-1]
	wanted := last.size // The read may end inside its last batch, which is verified whole.
	last.size = int64(batches[len(batches)-1].Size)
	_, err := p.ReadAt(data, list[0].offset)
	if last.size = wanted; err != nil || countIntact(batches, data) < len(batches) {
		return false
	}
	for i := range list {
		list[i].data = data[list[i].offset-list[0].offset : last.offset+last.size-list[0].offset]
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
	if list := p.from(offset); len(list) > 0 && list[0].data != nil {
		return list[0].data[offset-list[0].offset:]
	}
	return nil
}

// GainsFromReadingAhead reports whether verifying the next batches ahead of their read is worth a second copy
// of the small ones. It is if the disk had to fetch these batches one by one, or if most bytes go by
// sendfile.
func (p *Pieces) GainsFromReadingAhead() bool {
	small := int64(0)
	for i := range p.list {
		if p.list[i].handle != nil && p.list[i].size < SendBytes {
			small += p.list[i].size
		}
	}
	return p.needsDisk || small < p.Len()/2
}
