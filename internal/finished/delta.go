package finished

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/internal/bytereader"
)

// One job that waits for a month holds the start offset, and the ranges behind it pile up while only a few of
// them change. So the receiver describes what it has in a digest, and gets only the parts that differ.

const (
	rangesPerPart = 1024
	sumBytes      = 8
)

// ErrOtherBase is returned by Apply for a delta that was made for other ranges.
var ErrOtherBase = errors.New("the finished ranges of a share group have changed meanwhile")

// part is a run of offsets, with the sum of the ranges within it.
type part struct {
	Range
	sum string
}

// Digest returns the description of r for Delta. That of no ranges is empty.
func (r Ranges) Digest() []byte {
	if r == "" {
		return nil
	}
	var parts []part
	for some := range slices.Chunk(r.List(), rangesPerPart) {
		parts = append(parts, part{Range{some[0].Start, some[len(some)-1].End}, sumOf(some)})
	}
	return encodeParts(parts)
}

// Delta returns what turns the ranges that have a digest into r. With an empty or malformed digest, the delta
// has all of r. That of no ranges is empty.
func (r Ranges) Delta(digest []byte) []byte {
	if r == "" {
		return nil
	}
	list := r.List()
	parts, _, _ := decodeParts(digest)
	parts = slices.DeleteFunc(parts, func(p part) bool { return p.sum != sumOf(within(list, p.Range)) })
	var same []Range
	for _, p := range parts {
		same = append(same, p.Range)
	}
	return append(encodeParts(parts), Of(without(list, same)...)...)
}

// Apply returns the ranges of which a delta was made for r. It also takes those ranges themselves for r, so a
// request may be repeated. It fails with ErrFormat or ErrOtherBase.
func (r Ranges) Apply(delta []byte) (Ranges, error) {
	if len(delta) == 0 {
		return "", nil
	}
	parts, rest, err := decodeParts(delta)
	if err != nil {
		return "", err
	}
	all, err := decode(rest)
	if err != nil {
		return "", err
	}
	list := r.List()
	for _, p := range parts {
		kept := within(list, p.Range)
		if sumOf(kept) != p.sum {
			return "", ErrOtherBase
		}
		all = append(all, kept...)
	}
	return Of(all...), nil
}

func sumOf(list []Range) string {
	sum := sha256.Sum256([]byte(Of(list...)))
	return string(sum[:sumBytes])
}

func encodeParts(parts []part) []byte {
	data, end := binary.AppendUvarint(nil, uint64(len(parts))), int64(0)
	for _, p := range parts {
		data, end = append(appendRange(data, end, p.Range), p.sum...), p.End
	}
	return data
}

func decodeParts(data []byte) (parts []part, rest []byte, err error) {
	reader, end := bytereader.New(data), int64(0)
	reader.FailIf(len(data) > MaxBytes)
	for range reader.Count(2 + sumBytes) {
		p := part{readRange(&reader, end), string(reader.Take(sumBytes))}
		parts, end = append(parts, p), p.End
	}
	if reader.Failed() {
		return nil, nil, ErrFormat
	}
	return parts, reader.Rest(), nil
}
