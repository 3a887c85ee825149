package jobs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// None stands for the name of a backup in a restore that uses none.
const None = "none"

// mostStarts bounds the backups whose start offsets are kept in memory. A cluster is restored from one.
const mostStarts = 4

// errOvertaken says that another node has written a backup since this one began.
var errOvertaken = errors.New("other nodes write backups at the same time")

// Store is the backups in a bucket. Any goroutine may use it.
type Store struct {
	place *archive.Prefix

	// These cache what was read of the backups in the last listing.
	times      sync.Map // stored → time.Time
	references sync.Map // stored → *references

	damaged sync.Map // string → bool: the names of chunks that no further backup may refer to

	reading chan struct{} // holds one while starts is used; unlike with a mutex, a wait can be called off
	starts  map[string]map[manifest.TopicID]*manifest.Topic
}

// NewStore returns the backups of a place.
func NewStore(place *archive.Prefix) *Store {
	return &Store{
		place: place, reading: make(chan struct{}, 1), starts: map[string]map[manifest.TopicID]*manifest.Topic{},
	}
}

// String returns the URL of the bucket.
func (s *Store) String() string { return s.place.Bucket().String() }

// Distrust has the next backups of this node upload the records of some chunks again.
func (s *Store) Distrust(objects []string) {
	for _, object := range objects {
		s.damaged.Store(object, true)
	}
}

// stored is a backup in a listing.
type stored struct {
	bucket.Object
	name manifest.Name
}

// list returns the backups from new to old. Other objects in their folder are left out.
func (s *Store) list(ctx context.Context, claim archive.Ownership) ([]stored, error) {
	objects, err := s.place.Bucket().List(ctx, claim.Backups())
	if err != nil {
		return nil, err
	}
	var all []stored
	for _, one := range objects {
		if name, is := manifest.ParseName(path.Base(one.Name)); is && objectOf(claim, name) == one.Name {
			all = append(all, stored{one, name})
		}
	}
	slices.SortFunc(all, func(a, b stored) int { return b.name.Compare(a.name) })
	for _, cache := range []*sync.Map{&s.times, &s.references} {
		for one := range cache.Range {
			if !slices.Contains(all, one.(stored)) {
				cache.Delete(one)
			}
		}
	}
	return all, nil
}

func objectOf(claim archive.Ownership, name manifest.Name) string {
	return claim.Backups() + "/" + name.String()
}

// read returns a backup. One that looks damaged is read once more, since that may have happened on the way.
func (s *Store) read(ctx context.Context, object string) (m *manifest.Manifest, err error) {
	for range 2 {
		var data []byte
		if data, err = s.place.Bucket().Read(ctx, object, manifest.MostBytes); err != nil {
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
	if one.Bytes > manifest.MostBytes {
		return nil, fmt.Errorf("backup %s in %s %w: it has %d bytes", one.name, s, manifest.ErrDamaged, one.Bytes)
	}
	return s.read(ctx, one.Name)
}

// newest returns the newest backup that can be read, nil if there is none, and what is wrong with newer ones.
// Only what is wrong with a backup itself makes it take an older one, never a bucket that does not answer.
func (s *Store) newest(ctx context.Context, all []stored,
) (which stored, m *manifest.Manifest, skipped []error, err error) {
	for _, one := range all {
		m, err := s.open(ctx, one)
		if !errors.Is(err, manifest.ErrDamaged) && !errors.Is(err, bucket.ErrMissing) {
			return one, m, skipped, err
		}
		skipped = append(skipped, err)
	}
	return stored{}, nil, skipped, nil
}

// nextName returns the name of the backup that follows all.
func nextName(claim archive.Ownership, all []stored) manifest.Name {
	name := manifest.Name{Owner: claim.Owner, Sequence: 1}
	for _, one := range all {
		name.Sequence = max(name.Sequence, one.name.Sequence+1)
	}
	return name
}

// checkNext returns all backups, or errOvertaken if a name is no longer the next one.
func (s *Store) checkNext(ctx context.Context, name manifest.Name) ([]stored, error) {
	claim, err := s.claim(ctx)
	if err != nil {
		return nil, err
	}
	all, err := s.list(ctx, claim)
	if err == nil && nextName(claim, all) != name {
		err = errOvertaken
	}
	return all, err
}

// put stores a backup and reads it back.
func (s *Store) put(ctx context.Context, claim archive.Ownership, name manifest.Name, m *manifest.Manifest,
) (stored, error) {
	data, err := manifest.Encode(m)
	if err != nil {
		return stored{}, err
	}
	one := stored{bucket.Object{Name: objectOf(claim, name), Bytes: int64(len(data))}, name}
	switch err = s.place.Bucket().Put(ctx, one.Name, bucket.BodyOf(data)); {
	case errors.Is(err, bucket.ErrExists):
		err = errOvertaken
	case err == nil:
		_, err = s.read(ctx, one.Name)
	}
	return one, err
}

// claim makes sure that this cluster may write backups. One of a cluster that is half restored would become
// the newest, and lack what has not come back yet.
func (s *Store) claim(ctx context.Context) (archive.Ownership, error) {
	return s.settled(s.place.Acquire(ctx))
}

// settled passes a claim on, and refuses that of a cluster whose restore is not complete.
func (s *Store) settled(claim archive.Ownership, err error) (archive.Ownership, error) {
	if err == nil && !claim.Settled {
		err = s.errUnsettled()
	}
	return claim, err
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
	err := s.place.Bucket().ReadAt(ctx, one.Name, header, 0)
	if err != nil && !errors.Is(err, bucket.ErrMissing) { // another node may have removed it
		return time.Time{}, err
	}
	when, is := manifest.TimeOf(header)
	if is {
		s.times.Store(one, when)
	}
	return when, nil
}

// Baseline returns what a backup, which is named by its object, says about a partition. That is nothing if
// the backup is None or lacks the partition. So it is if somebody has removed the backup: records that had
// been deleted may come back then, which is better than a partition that never does.
func (s *Store) Baseline(ctx context.Context, object string, of partitionlog.Origin,
) (none archive.Baseline, err error) {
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
		if errors.Is(err, bucket.ErrMissing) {
			return none, nil
		}
		if err != nil {
			return none, err
		}
		if len(s.starts) >= mostStarts {
			clear(s.starts)
		}
		topics = m.TopicsByID()
		s.starts[object] = topics
	}
	return baselineOf(name.Owner, topics[of.TopicID].Partition(of.Partition)), nil
}

func baselineOf(owner uint32, p manifest.Partition) archive.Baseline {
	b := archive.Baseline{Start: protocol.Offset(p.Start)}
	if p.Records != nil {
		b.Owner, b.Group, b.Saved = owner, uint32(p.Records.Group), protocol.Offset(p.Records.Start)
	} else if p.Unsaved != "" { // it has no records of its own, but takes none of a later cluster either
		b.Owner, b.Group, b.Saved = owner, math.MaxUint32, math.MaxInt64
	}
	return b
}
