package manifest

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	magic = "CHRKBACK"
	// version is the newest format. A backup is written in the oldest format that can hold it.
	version = 6

	atVersion, atTime, atLength, atChecksum = 8, 12, 20, 28
	// HeaderBytes is how much of a backup TimeOf needs.
	HeaderBytes = 32

	// MaxBytes bounds a stored backup, and maxJSONBytes bounds its JSON, which fits several million group
	// offsets. Encode enforces the same limits as Decode.
	MaxBytes     = 128 << 20
	maxJSONBytes = 512 << 20
	windowBytes  = 1 << 20
)

var (
	// ErrDamaged is returned for a corrupt backup. The caller should fall back to an older backup.
	ErrDamaged = errors.New("is damaged")
	// ErrNewer is returned for an intact backup in a format that needs a newer version of Chronik.
	ErrNewer = errors.New("was written by a newer version of Chronik")

	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Encode returns a backup as it is stored.
func Encode(m *Manifest) ([]byte, error) {
	text, err := json.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode backup: %w", err)
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowBytes))
	if err != nil {
		panic("BUG: options of zstd: " + err.Error())
	}
	data := packer.EncodeAll(text, make([]byte, HeaderBytes))
	if len(text) > maxJSONBytes || len(data) > MaxBytes {
		return nil, fmt.Errorf("encode backup: it has %d bytes, %d compressed; the limits are %d and %d",
			len(text), len(data), maxJSONBytes, MaxBytes)
	}
	copy(data, magic)
	binary.BigEndian.PutUint32(data[atVersion:], m.version())
	binary.BigEndian.PutUint64(data[atTime:], uint64(m.Time.UnixMilli()))
	binary.BigEndian.PutUint64(data[atLength:], uint64(len(data)-HeaderBytes))
	binary.BigEndian.PutUint32(data[atChecksum:], checksum(data))
	return data, nil
}

// version returns the oldest format whose readers restore all of the backup.
func (m *Manifest) version() uint32 {
	if len(m.Tenants) > 0 {
		return version
	}
	if slices.ContainsFunc(m.Groups, Group.HasFinished) {
		return 5
	}
	if m.Inconsistent != "" || slices.ContainsFunc(m.Topics, func(t Topic) bool { return t.needsCut() }) {
		return 4
	}
	if len(m.Members) > 0 {
		return 3
	}
	if slices.ContainsFunc(m.Topics, func(t Topic) bool { return t.Covered }) {
		return 2
	}
	return 1
}

// Decode parses a backup. Errors wrap ErrDamaged or ErrNewer.
func Decode(data []byte) (*Manifest, error) {
	if _, is := TimeOf(data); !is {
		return nil, fmt.Errorf("%w: it does not begin like a backup", ErrDamaged)
	}
	if want, got := binary.BigEndian.Uint64(data[atLength:]), len(data)-HeaderBytes; want != uint64(got) {
		return nil, fmt.Errorf("%w: it has %d bytes after its header, not %d", ErrDamaged, got, want)
	}
	if binary.BigEndian.Uint32(data[atChecksum:]) != checksum(data) {
		return nil, fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	}
	if has := binary.BigEndian.Uint32(data[atVersion:]); has < 1 || has > version {
		return nil, fmt.Errorf("%w: its format is %d, and this one reads %d", ErrNewer, has, version)
	}
	m, err := unpack(data[HeaderBytes:])
	if err == nil {
		err = m.check()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	for i := range m.Topics {
		m.Topics[i].Covered = m.Topics[i].Covered || m.Topics[i].CoveredAsTail
	}
	return m, nil
}

// TimeOf returns when a backup was made, by its first HeaderBytes, or false if those are no header. The
// checksum is not checked.
func TimeOf(header []byte) (time.Time, bool) {
	if len(header) < HeaderBytes || !bytes.HasPrefix(header, []byte(magic)) {
		return time.Time{}, false
	}
	return time.UnixMilli(int64(binary.BigEndian.Uint64(header[atTime:]))).UTC(), true
}

func checksum(data []byte) uint32 {
	return crc32.Update(crc32.Checksum(data[:atChecksum], castagnoli), castagnoli, data[HeaderBytes:])
}

// unpack decompresses the frame as a stream, so that a forged content size cannot cause a large allocation.
func unpack(frame []byte) (*Manifest, error) {
	unpacker, err := zstd.NewReader(bytes.NewReader(frame), zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderMaxWindow(2*windowBytes))
	if err != nil {
		return nil, err
	}
	defer unpacker.Close()
	m := new(Manifest)
	return m, json.NewDecoder(io.LimitReader(unpacker, maxJSONBytes)).Decode(m)
}

// check validates the invariants that a restore relies on.
func (m *Manifest) check() error {
	names, ids := map[string]bool{}, map[TopicID]bool{}
	for i := range m.Topics {
		t := &m.Topics[i]
		switch {
		case image.InvalidTopicName(t.Name) != "" || image.TopicID(t.ID).Reserved():
			return fmt.Errorf("topic %q has an invalid name or id", t.Name)
		case names[t.Name] || ids[t.ID]:
			return fmt.Errorf("topic %q is there twice", t.Name)
		case t.Copies < 1 || len(t.Partitions) == 0:
			return fmt.Errorf("topic %q has no partitions or no replicas", t.Name)
		}
		names[t.Name], ids[t.ID] = true, true
		for index, p := range t.Partitions {
			if p.Start < 0 || p.End < p.Start && p.End != Unknown {
				return fmt.Errorf("partition %s-%d goes from %d to %d", t.Name, index, p.Start, p.End)
			}
			if err := p.Records.check(); err != nil {
				return fmt.Errorf("partition %s-%d: %w", t.Name, index, err)
			}
		}
	}
	return nil
}
