package pages

import (
	"encoding/base64"
	"encoding/binary"
	"math"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/bytereader"
)

// searchCursor holds the offset ranges that a search has left. It is encoded in the URL of the next step, so
// no node keeps state:
//
//	version 2 | total | since | { partition - the one before | from | until - from, 0: without end } ...
//
// All numbers are varints, and the whole is in base64. Version 1, which bookmarks may have, lacks since.
type searchCursor struct {
	total int64 // offsets that there were in the beginning
	since int64 // search.Query.Since, so that a time such as 10m is the same in each step
	parts []search.Part
}

const (
	cursorVersion = 2
	// maxCursorBytes is what fits into an address beside what was typed: about 1000 partitions.
	maxCursorBytes = 8 << 10
)

// left is how many offsets have not been looked at. What has no end does not count.
func (t *searchCursor) left() int64 {
	left := int64(0)
	for _, one := range t.parts {
		if one.Until != math.MaxInt64 {
			left += max(0, one.Until-one.From)
		}
	}
	return left
}

// encode returns the text, and how many of the parts have a place in it.
func (t *searchCursor) encode() (text string, kept int) {
	b := binary.AppendUvarint([]byte{cursorVersion}, uint64(max(0, t.total)))
	b = binary.AppendUvarint(b, uint64(max(0, t.since)))
	before := int32(0)
	for _, one := range t.parts {
		if len(b) > maxCursorBytes {
			break
		}
		span := one.Until - one.From
		if one.Until == math.MaxInt64 {
			span = 0
		}
		b = binary.AppendUvarint(b, uint64(one.Partition-before))
		b = binary.AppendUvarint(b, uint64(one.From))
		b = binary.AppendUvarint(b, uint64(span))
		before = one.Partition
		kept++
	}
	return base64.RawURLEncoding.EncodeToString(b), kept
}

// parseCursor decodes a cursor, and returns nil for an empty text. A forged cursor is harmless, because ACLs
// apply to whatever ranges it names.
func parseCursor(text string) (*searchCursor, error) {
	if text == "" {
		return nil, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	broken := misuse("The address of this search is incomplete; begin it again.")
	if err != nil || len(b) == 0 || b[0] == 0 || b[0] > cursorVersion {
		return nil, broken
	}
	r := bytereader.New(b[1:])
	next := func() int64 { return int64(r.UvarintUpTo(math.MaxInt64)) }
	t := &searchCursor{total: next()}
	if b[0] > 1 {
		t.since = next()
	}
	for before := int64(0); r.Len() > 0; {
		step, from, span := next(), next(), next()
		if r.Failed() || step > math.MaxInt32-before || span > math.MaxInt64-1-from {
			return nil, broken
		}
		before += step
		part := search.Part{Partition: int32(before), From: from, Until: from + span}
		if span == 0 {
			part.Until = math.MaxInt64
		}
		t.parts = append(t.parts, part)
	}
	if len(t.parts) == 0 {
		return nil, broken
	}
	return t, nil
}
