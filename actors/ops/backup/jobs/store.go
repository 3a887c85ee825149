package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// None is the backup name that selects a restore from tiered storage alone.
const None = "none"

// maxStarts bounds the backups whose start offsets are kept in memory. A cluster is restored from one.
const maxStarts = 4

// errOvertaken says that another node has written a backup since this one began.
var errOvertaken = errors.New("other nodes write backups at the same time")

// Store reads and writes the backups in a bucket. It is safe for concurrent use.
type Store struct {
	prefix *archive.Prefix

	// These cache what was read of the backups in the last listing.
	times      sync.Map               // stored → time.Time
	references sync.Map               // stored → *references
	last       atomic.Pointer[stored] // the newest backup, as last listed or written

	kept atomic.Pointer[keptListing]

	findings   atomic.Pointer[findings] // as last read or written
	distrusted sync.Map                 // string → bool: damaged chunks that the findings may lack

	reading chan struct{} // guards starts; unlike with a mutex, a wait can be cancelled
	starts  map[string]map[manifest.TopicID]*manifest.Topic
}

// NewStore returns the Store for a cluster's bucket prefix.
func NewStore(prefix *archive.Prefix) *Store {
	prefix.IdentifyBackupsBy(writerOf)
	return &Store{
		prefix: prefix, reading: make(chan struct{}, 1), starts: map[string]map[manifest.TopicID]*manifest.Topic{},
	}
}

// writerOf returns the id of the cluster that wrote a backup, or "" if the backup cannot be read.
func writerOf(ctx context.Context, b bucket.Bucket, backup string) string {
	if data, err := b.Read(ctx, backup, manifest.MaxBytes); err == nil {
		if m, err := manifest.Decode(data); err == nil {
			return m.Cluster
		}
	}
	return ""
}

// String returns the URL of the bucket.
func (s *Store) String() string { return s.prefix.Bucket().String() }

// Distrust marks chunks as damaged for the backups of this node. It is for damage that is not stored in the
// bucket.
func (s *Store) Distrust(objects []string) {
	for _, object := range objects {
		s.distrusted.Store(object, true)
	}
}

// isDamaged reports whether no further backup may refer to a chunk.
func (s *Store) isDamaged(object string) bool {
	_, distrusted := s.distrusted.Load(object)
	known := s.findings.Load()
	return distrusted || known != nil && known.Chunks.has(object)
}

// stored is a backup in a listing.
type stored struct {
	bucket.Object
	name manifest.Name
}

// list returns the backups from new to old. Other objects in their folder are left out.
func (s *Store) list(ctx context.Context, ownership archive.Ownership) ([]stored, error) {
	objects, err := s.prefix.Bucket().List(ctx, ownership.Backups())
	if err != nil {
		return nil, err
	}
	var all []stored
	for _, one := range objects {
		if name, is := manifest.ParseName(path.Base(one.Name)); is && objectOf(ownership, name) == one.Name {
			all = append(all, stored{one, name})
		}
	}
	slices.SortFunc(all, func(a, b stored) int { return b.name.Compare(a.name) })
	if len(all) > 0 {
		s.noteLast(all[0])
	}
	for _, cache := range []*sync.Map{&s.times, &s.references} {
		for one := range cache.Range {
			if !slices.Contains(all, one.(stored)) {
				cache.Delete(one)
			}
		}
	}
	return all, nil
}

// listAgain returns the backups that are in an earlier listing or in a new one, from new to old. No removal
// rests on a single listing, since one that lacks a backup would cost that backup its records.
func (s *Store) listAgain(ctx context.Context, ownership archive.Ownership, earlier []stored,
) ([]stored, error) {
	all, err := s.list(ctx, ownership)
	all = append(all, earlier...)
	slices.SortStableFunc(all, func(a, b stored) int { return b.name.Compare(a.name) })
	return slices.CompactFunc(all, func(a, b stored) bool { return a.name == b.name }), err
}

// listTwice is list for a caller that removes what the backups do not need.
func (s *Store) listTwice(ctx context.Context, ownership archive.Ownership) ([]stored, error) {
	all, err := s.list(ctx, ownership)
	if err != nil {
		return nil, err
	}
	return s.listAgain(ctx, ownership, all)
}

// confirmMissing passes on the error of a read of a backup, but bucket.ErrMissing only if a new listing lacks
// the backup too. Callers take such a backup for pruned, and may remove its records.
func (s *Store) confirmMissing(ctx context.Context, one stored, readErr error) error {
	if !errors.Is(readErr, bucket.ErrMissing) {
		return readErr
	}
	objects, err := s.prefix.Bucket().List(ctx, path.Dir(one.Name))
	if slices.ContainsFunc(objects, func(o bucket.Object) bool { return o.Name == one.Name }) {
		return fmt.Errorf("%s lists backup %s, but does not find it when it is read", s, one.name)
	}
	return cmp.Or(err, readErr)
}

// noteLast forgets the references of a backup once it has a successor. Until then, on a service without
// conditional writes, another node may have replaced it with one of the same size.
func (s *Store) noteLast(one stored) {
	if before := s.last.Swap(&one); before != nil && *before != one {
		s.references.Delete(*before)
	}
}

func objectOf(ownership archive.Ownership, name manifest.Name) string {
	return ownership.Backups() + "/" + name.String()
}

// read returns a backup. One that looks damaged is read once more, since that may have happened on the way.
func (s *Store) read(ctx context.Context, object string) (m *manifest.Manifest, err error) {
	for range 2 {
		var data []byte
		data, err = s.prefix.Bucket().Read(ctx, object, manifest.MaxBytes)
		if errors.Is(err, partitionlog.ErrChanged) {
			return nil, fmt.Errorf("backup %s %w: %w", path.Base(object), manifest.ErrDamaged, err)
		} else if err != nil {
			return nil, err
		}
		if m, err = manifest.Decode(data); err == nil {
			return m, nil
		}
	}
	return nil, fmt.Errorf("backup %s in %s %w", path.Base(object), s, err)
}

// open is read for a backup whose size is known.
func (s *Store) open(ctx context.Context, one stored) (*manifest.Manifest, error) {
	if one.Bytes > manifest.MaxBytes {
		return nil, fmt.Errorf("backup %s in %s %w: it has %d bytes", one.name, s, manifest.ErrDamaged, one.Bytes)
	}
	m, err := s.read(ctx, one.Name)
	return m, s.confirmMissing(ctx, one, err)
}

// newest returns the newest backup that can be read, nil if there is none, and what is wrong with newer ones.
// Only what is wrong with a backup itself makes it take an older one, never a bucket that does not answer.
func (s *Store) newest(ctx context.Context, all []stored,
) (which stored, m *manifest.Manifest, skipped []error, err error) {
	for _, one := range all {
		m, err := s.open(ctx, one)
		if !isUnreadable(err) && !errors.Is(err, bucket.ErrMissing) {
			return one, m, skipped, err
		}
		skipped = append(skipped, err)
	}
	return stored{}, nil, skipped, nil
}

// isUnreadable reports whether an error of open says that something is wrong with the backup itself.
func isUnreadable(err error) bool {
	return errors.Is(err, manifest.ErrDamaged) || errors.Is(err, bucket.ErrArchived)
}

// nextName returns the name of the backup that follows all.
func nextName(ownership archive.Ownership, all []stored) manifest.Name {
	name := manifest.Name{Owner: ownership.Owner, Sequence: 1}
	for _, one := range all {
		name.Sequence = max(name.Sequence, one.name.Sequence+1)
	}
	return name
}

// checkNext returns all backups, or errOvertaken if a name is no longer the next one.
func (s *Store) checkNext(ctx context.Context, name manifest.Name) ([]stored, error) {
	ownership, err := s.acquire(ctx)
	if err != nil {
		return nil, err
	}
	all, err := s.list(ctx, ownership)
	if err == nil && nextName(ownership, all) != name {
		err = errOvertaken
	}
	return all, err
}

// put stores a backup and reads it back. On a service without conditional writes, another node's backup may
// have replaced it by then.
func (s *Store) put(
	ctx context.Context, ownership archive.Ownership, name manifest.Name, m *manifest.Manifest,
) (stored, error) {
	data, err := manifest.Encode(m)
	if err != nil {
		return stored{}, err
	}
	one := stored{bucket.Object{Name: objectOf(ownership, name), Bytes: int64(len(data))}, name}
	switch err = s.prefix.Bucket().Put(ctx, one.Name, bucket.BodyOf(data)); {
	case errors.Is(err, bucket.ErrExists):
		err = errOvertaken
	case err == nil:
		s.noteLast(one)
		var found *manifest.Manifest
		if found, err = s.read(ctx, one.Name); err == nil && !found.Time.Equal(m.Time) {
			err = errOvertaken
		}
	}
	return one, err
}

// acquire checks that this cluster owns the bucket and is not partially restored. A backup of a partially
// restored cluster would become the newest backup while lacking data. Only Node.claim takes an empty prefix.
func (s *Store) acquire(ctx context.Context) (archive.Ownership, error) {
	ownership, err := s.prefix.Confirm(ctx)
	if err == nil && !ownership.Settled {
		err = s.errUnsettled()
	}
	return ownership, err
}

func (s *Store) errUnsettled() error {
	return fmt.Errorf("the restore from %s is not complete; if it does not run any more, repeat "+
		"chronik-server restore", s)
}

func (s *Store) errNoBackup(name string) error {
	return fmt.Errorf("%s has no backup %q; chronik-server backup --list shows what it has", s, name)
}

// timeOf returns when a backup was made, zero if it has no header.
func (s *Store) timeOf(ctx context.Context, one stored) (time.Time, error) {
	if known, is := s.times.Load(one); is {
		return known.(time.Time), nil
	}
	if one.Bytes < manifest.HeaderBytes {
		return time.Time{}, nil
	}
	header := make([]byte, manifest.HeaderBytes)
	err := s.confirmMissing(ctx, one, s.prefix.Bucket().ReadAt(ctx, one.Name, header, 0))
	if errors.Is(err, bucket.ErrMissing) || errors.Is(err, partitionlog.ErrChanged) {
		return time.Time{}, nil // Another node may have removed it.
	} else if err != nil {
		return time.Time{}, err
	}
	when, is := manifest.TimeOf(header)
	if is {
		s.times.Store(one, when)
	}
	return when, nil
}

// Baseline returns the state of a partition in the backup that a value of kafkaconfig.RemoteRestored names.
// The result is zero if the backup is None, lacks the partition, or has been removed. In the last case
// deleted records may reappear, which is better than a partition that stays offline; but a partition that is
// to end at the backup's cut gets bucket.ErrMissing.
func (s *Store) Baseline(ctx context.Context, restored string, of partitionlog.Origin,
) (none archive.Baseline, err error) {
	object, isReplaced, atCut := splitRestored(restored)
	name, is := manifest.ParseName(path.Base(object))
	if !is {
		return none, nil
	}
	select {
	case s.reading <- struct{}{}:
		defer func() { <-s.reading }()
	case <-ctx.Done():
		return none, ctx.Err()
	}
	topics, known := s.starts[object]
	if !known {
		m, err := s.read(ctx, object)
		if errors.Is(err, bucket.ErrMissing) && !atCut && !isReplaced {
			return none, nil
		}
		if err != nil {
			return none, err
		}
		if len(s.starts) >= maxStarts {
			clear(s.starts)
		}
		topics = m.TopicsByID()
		s.starts[object] = topics
	}
	baseline := baselineOf(name.Owner, topics[of.TopicID], of.Partition)
	if cut := topics[of.TopicID].CutOf(of.Partition); atCut && cut != nil {
		baseline.Limited, baseline.Limit = true, protocol.Offset(cut.Stable())
	}
	end := protocol.Offset(uploadedEnd(topics[of.TopicID].Partition(of.Partition)))
	if isReplaced && (!baseline.Limited || end < baseline.Limit) {
		baseline.Limited, baseline.Limit = true, end
	}
	return baseline, nil
}

func baselineOf(owner uint32, topic *manifest.Topic, index int32) archive.Baseline {
	p := topic.Partition(index)
	b := archive.Baseline{Start: protocol.Offset(p.Start)}
	if topic != nil && (!p.Carried || p.Records != nil) { // Records are carried only within one cluster.
		b.Writer = owner
	}
	if p.Records != nil {
		b.Owner, b.Group = owner, uint32(p.Records.Group)
		b.Saved, b.SavedEnd = protocol.Offset(p.Records.Start), protocol.Offset(p.Records.End)
	} else if topic != nil && topic.Covered {
		// The partition was not saved, or was added later. It takes no records of a later cluster either.
		b.Owner, b.Group, b.Saved = owner, math.MaxUint32, math.MaxInt64
	}
	if b.Owner != 0 && p.Uploads != nil && !p.Carried { // The cluster may have gone back since those uploads.
		last := p.Uploads.Last
		b.Last = partitionlog.RemoteID{
			Base: protocol.Offset(last.Base), End: protocol.Offset(last.End),
			Owner: last.Owner, Group: last.Group, Unique: last.Unique,
		}
	}
	return b
}
