package archive

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ListKind says what a SegmentList states about its segments. It begins the name of the list's object.
type ListKind string

const (
	// Adopted segments were written by an earlier owner or Raft group, and belong to the list's writer now.
	Adopted ListKind = "adopted"
	// Abandoned segments were written by this owner, but its log does not have their records: a data directory
	// was put back to an older copy, or the replicas that had them are lost.
	Abandoned ListKind = "abandoned"
)

// SegmentList is an object in the folder of a partition. It records what the names of segments cannot tell,
// and outlives the partition. The package comment has its format.
type SegmentList struct {
	Kind         ListKind
	Owner, Group uint32          // that wrote the list
	Unique       uint32          // 0 for the list that decides an adoption, so that there is only one
	End          protocol.Offset // of an adoption: the writer's own records begin there
	Segments     []partitionlog.RemoteID
}

const (
	listNameFormat = "%d-%08x%08x.list"
	listHeader     = "chronik-segments 1\nend %d\n"
	maxListBytes   = 256 << 20
	// twinBit distinguishes the Unique of the two objects that hold each list.
	twinBit = 1 << 31
)

var errDamagedList = errors.New("is damaged, or of a newer version")

// Name returns the name of the list's object in the folder of a partition.
func (l SegmentList) Name(folder string) string {
	return folder + "/" + string(l.Kind) + "-" + fmt.Sprintf(listNameFormat, l.Owner, l.Group, l.Unique)
}

// twin returns the second copy of a list, or the first if l is the second. Each is a list in its own right.
func (l SegmentList) twin() SegmentList {
	l.Unique ^= twinBit
	return l
}

// Put stores the list and its twin in the folder of a partition, unless a list of its name is there, and
// returns the one that the bucket has afterwards.
func (l SegmentList) Put(ctx context.Context, b bucket.Bucket, folder string) (SegmentList, error) {
	err := b.Put(ctx, l.Name(folder), bucket.BodyOf(l.encode()))
	if errors.Is(err, bucket.ErrExists) {
		l, err = l.read(ctx, b, folder)
	}
	if err != nil {
		return l, err
	}
	return l, putIfAbsent(ctx, b, l.twin().Name(folder), string(l.encode()))
}

// parseListName returns the fields of a list that its name has, and false for the names of other objects.
func parseListName(name string) (l SegmentList, ok bool) {
	kind, rest, _ := strings.Cut(path.Base(name), "-")
	if l.Kind = ListKind(kind); l.Kind != Adopted && l.Kind != Abandoned {
		return l, false
	}
	_, err := fmt.Sscanf(rest, listNameFormat, &l.Owner, &l.Group, &l.Unique)
	return l, err == nil && l.Name(path.Dir(name)) == name
}

// read returns the stored list that has the name of this one, from its twin if it is damaged.
func (l SegmentList) read(ctx context.Context, b bucket.Bucket, folder string) (SegmentList, error) {
	list, err := l.readObject(ctx, b, folder)
	if !errors.Is(err, errDamagedList) && !errors.Is(err, bucket.ErrArchived) {
		return list, err
	}
	twin, twinErr := l.twin().readObject(ctx, b, folder)
	if errors.Is(twinErr, bucket.ErrMissing) { // Earlier releases wrote no twin.
		return list, err
	}
	return twin.twin(), twinErr
}

func (l SegmentList) readObject(ctx context.Context, b bucket.Bucket, folder string) (SegmentList, error) {
	data, err := b.Read(ctx, l.Name(folder), maxListBytes)
	if err == nil && !l.decode(string(data)) || errors.Is(err, partitionlog.ErrChanged) {
		err = fmt.Errorf("%s in %s %w", l.Name(folder), b, errDamagedList)
	}
	return l, err
}

func (l SegmentList) encode() []byte {
	data := fmt.Appendf(nil, listHeader, int64(l.End))
	for _, id := range l.Segments {
		data = append(append(data, stem(id)...), '\n')
	}
	return fmt.Appendf(data, "crc32c %08x\n", crc32.Checksum(data, castagnoli))
}

// decode sets End and Segments, and reports whether the text is exactly what encode writes for them.
func (l *SegmentList) decode(text string) bool {
	if _, err := fmt.Sscanf(text, listHeader, &l.End); err != nil {
		return false
	}
	l.Segments = nil
	for line := range strings.SplitSeq(text, "\n") {
		if id, _, ok := Parse(line + SuffixLog); ok {
			l.Segments = append(l.Segments, id)
		}
	}
	return string(l.encode()) == text
}
