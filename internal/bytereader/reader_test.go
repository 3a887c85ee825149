package bytereader

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"
)

func TestVarintsAreReadAsWritten(t *testing.T) {
	for _, value := range []int64{0, 1, -1, 63, 64, -64, -65, 127, 128, math.MaxInt64, math.MinInt64} {
		r := NewShortest(binary.AppendUvarint(binary.AppendVarint(nil, value), uint64(value)))
		if signed, unsigned := r.Varint(), r.Uvarint(); signed != value || unsigned != uint64(value) || !r.Done() {
			t.Errorf("%d was read as %d and %d (done: %t)", value, signed, unsigned, r.Done())
		}
	}
}

func TestAFailedReadAndAllLaterOnesReturnZero(t *testing.T) {
	for name, c := range map[string]struct {
		data   string
		isZero func(*Reader) bool
	}{
		"no byte":              {"", func(r *Reader) bool { return r.Byte() == 0 }},
		"truncated varint":     {"\x81", func(r *Reader) bool { return r.Varint() == 0 }},
		"overflow":             {strings.Repeat("\xff", 9) + "\x02", func(r *Reader) bool { return r.Uvarint() == 0 }},
		"one byte over limit":  {"\x02a", func(r *Reader) bool { return r.UvarintUpTo(1) == 0 }},
		"two bytes over limit": {"\x81\x01a", func(r *Reader) bool { return r.UvarintUpTo(128) == 0 }},
		"negative length":      {"a", func(r *Reader) bool { return r.Take(-1) == nil }},
		"too few bytes":        {"a", func(r *Reader) bool { return r.Take(2) == nil }},
		"truncated bytes":      {"\x02a", func(r *Reader) bool { return r.Bytes() == nil }},
		"bytes over limit":     {"\x02ab", func(r *Reader) bool { return r.BytesUpTo(1) == nil }},
		"count without room":   {"\x02abc", func(r *Reader) bool { return r.Count(2) == 0 }},
		"refused by caller":    {"a", func(r *Reader) bool { r.FailIf(true); r.FailIf(false); return true }},
	} {
		r := New([]byte(c.data))
		if !c.isZero(&r) || !r.Failed() || r.Done() || r.Len() != 0 || r.Uvarint() != 0 {
			t.Errorf("%s: got a value or no failure: %+v", name, r)
		}
	}
}

func TestOnlyNewShortestRefusesPaddedVarints(t *testing.T) {
	padded := []byte{0x81, 0}
	if r := New(padded); r.Uvarint() != 1 || !r.Done() {
		t.Error("New refuses a padded varint")
	}
	if r := NewShortest(padded); r.Uvarint() != 0 || !r.Failed() {
		t.Error("NewShortest accepts a padded varint")
	}
}

func TestValuesAtTheirLimitsAreReadWithoutAllocation(t *testing.T) {
	data := []byte("\x80\x01\x02ab\x02cdef")
	allocations := testing.AllocsPerRun(10, func() {
		r := New(data)
		number, text, count := r.UvarintUpTo(128), r.BytesUpTo(2), r.CountUpTo(2, 2)
		if number != 128 || string(text) != "ab" || cap(text) != 2 || count != 2 || string(r.Rest()) != "cdef" || r.Done() {
			t.Error("the values differ from the input")
		}
	})
	if allocations != 0 {
		t.Errorf("got %v allocations, want none", allocations)
	}
}
