package finished

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/internal/bytereader"
)

// MaxBytes bounds the encoded ranges of one partition that are read from outside.
const MaxBytes = 16 << 20

// ErrFormat is returned for bytes that are malformed or exceed MaxBytes.
var ErrFormat = errors.New("the finished ranges of a share group are malformed or too many")

// Range is the offsets from Start up to End, which is excluded.
type Range struct{ Start, End int64 }

// Ranges is a set of offsets in its encoding. Equal sets are equal strings, and "" is the empty set.
type Ranges string

// Of returns the offsets that are in any range of a list. It ignores negative ones, and sorts the list.
func Of(list ...Range) Ranges {
	slices.SortFunc(list, func(a, b Range) int { return cmp.Compare(a.Start, b.Start) })
	var data []byte
	for at, end := 0, int64(0); at < len(list); {
		one := Range{max(list[at].Start, 0), list[at].End}
		for at++; at < len(list) && list[at].Start <= one.End; at++ {
			one.End = max(one.End, list[at].End)
		}
		if one.Start < one.End {
			data, end = appendRange(data, end, one), one.End
		}
	}
	return Ranges(data)
}

// List returns the ranges, which ascend and do not touch.
func (r Ranges) List() []Range {
	list, _ := decode([]byte(r)) // Only Of makes Ranges.
	return list
}

// Within returns the offsets from start up to end, which is excluded.
func (r Ranges) Within(start, end int64) Ranges { return Of(within(r.List(), Range{start, end})...) }

// From returns the offsets from start on.
func (r Ranges) From(start int64) Ranges { return r.Within(start, math.MaxInt64) }

// Without returns the offsets that other lacks.
func (r Ranges) Without(other Ranges) Ranges { return Of(without(r.List(), other.List())...) }

// Common returns the offsets that other has too.
func (r Ranges) Common(other Ranges) Ranges { return r.Without(r.Without(other)) }

// MarshalText implements encoding.TextMarshaler with Base64.
func (r Ranges) MarshalText() ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, []byte(r)), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Ranges) UnmarshalText(text []byte) error {
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || len(data) > MaxBytes {
		return ErrFormat
	}
	list, err := decode(data)
	*r = Of(list...)
	return err
}

// within returns a copy of what an ascending list has inside bounds.
func within(list []Range, bounds Range) []Range {
	list = list[sort.Search(len(list), func(i int) bool { return list[i].End > bounds.Start }):]
	list = slices.Clone(list[:sort.Search(len(list), func(i int) bool { return list[i].Start >= bounds.End })])
	if last := len(list) - 1; last >= 0 {
		list[0].Start, list[last].End = max(list[0].Start, bounds.Start), min(list[last].End, bounds.End)
	}
	return list
}

// without returns what an ascending list has outside another.
func without(list, removed []Range) (left []Range) {
	for _, one := range list {
		for ; len(removed) > 0 && removed[0].Start < one.End; removed = removed[1:] {
			if removed[0].Start > one.Start {
				left = append(left, Range{one.Start, removed[0].Start})
			}
			if one.Start = max(one.Start, removed[0].End); one.Start > one.End {
				break // The rest of removed[0] may cover the next range too.
			}
		}
		if one.Start < one.End {
			left = append(left, one)
		}
	}
	return left
}

func decode(data []byte) (list []Range, err error) {
	reader := bytereader.New(data)
	for one := (Range{}); reader.Len() > 0; list = append(list, one) {
		one = readRange(&reader, one.End)
	}
	if reader.Failed() {
		return nil, ErrFormat
	}
	return list, nil
}

func appendRange(data []byte, after int64, one Range) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(data, uint64(one.Start-after)), uint64(one.End-one.Start))
}

func readRange(reader *bytereader.Reader, after int64) Range {
	start := after + int64(reader.UvarintUpTo(uint64(math.MaxInt64-after)))
	return Range{start, start + int64(reader.UvarintUpTo(uint64(math.MaxInt64-start)))}
}
