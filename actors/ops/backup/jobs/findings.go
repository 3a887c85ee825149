package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// What verifications have found is stored in the bucket, where every node and every later cluster reads it:
//
//	<root>/verifications/<owner>-<sequence>.a and .b
//	{"version": 1, "crc32": <of the findings>, "findings": {...}}
//
// Both objects have the same content, so either may be lost. An update writes the next sequence number and
// then removes the earlier objects. The conditional write of .a decides between concurrent updates.
const (
	findingsVersion  = 1
	maxFindingsBytes = 128 << 20
	// maxFaults bounds the sentences of each kind. The sets of objects are complete.
	maxFaults = 1000
	// findingsAttempts bounds how often a read or an update begins again after another node's update.
	findingsAttempts = 5
)

var copySuffixes = []string{".a", ".b"}

// errFindingsChanged says that other nodes keep updating the findings.
var errFindingsChanged = errors.New("other nodes store the results of verifications at the same time")

// findings is the accumulated result of the verifications. It is immutable once it is stored.
type findings struct {
	// These describe the last verification of the backup that was the newest at that time.
	Backup     string    `json:"backup,omitempty"`
	Time       time.Time `json:"time,omitzero"`
	ReadBytes  int64     `json:"read_bytes"`
	TotalBytes int64     `json:"total_bytes"`
	Cursor     string    `json:"cursor,omitempty"` // the object after which the next scheduled one goes on

	// Chunks are the damaged chunks of all retained backups. The next backup replaces those that it would use.
	Chunks      objectSet `json:"chunks,omitempty"`
	ChunkFaults []fault   `json:"chunk_faults,omitempty"`
	// Problems are those that no backup ends, such as damaged segments. The next verification reads Segments.
	Problems []string  `json:"problems,omitempty"`
	Segments objectSet `json:"segments,omitempty"`

	root string
	name manifest.Name // zero if nothing is stored
	lost bool          // Neither object could be read.
}

// fault says what is wrong with an object.
type fault struct {
	Object  string `json:"object"`
	Problem string `json:"problem"`
}

type findingsEnvelope struct {
	Version  int             `json:"version"`
	Checksum uint32          `json:"crc32"`
	Findings json.RawMessage `json:"findings"`
}

func (f *findings) encode() []byte {
	text, err := json.Marshal(f)
	if err == nil {
		text, err = json.Marshal(findingsEnvelope{findingsVersion, crc32.ChecksumIEEE(text), text})
	}
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return text
}

// decode reports whether data is what encode writes.
func (f *findings) decode(data []byte) bool {
	var envelope findingsEnvelope
	return json.Unmarshal(data, &envelope) == nil && envelope.Version == findingsVersion &&
		envelope.Checksum == crc32.ChecksumIEEE(envelope.Findings) && json.Unmarshal(envelope.Findings, f) == nil
}

func findingsFolder(root string) string { return root + "/verifications" }

func (f *findings) object(suffix string) string {
	return findingsFolder(f.root) + "/" + f.name.String() + suffix
}

// listFindings returns the objects of all findings, from new to old.
func (s *Store) listFindings(ctx context.Context, root string) (all []stored, err error) {
	objects, err := s.prefix.Bucket().List(ctx, findingsFolder(root))
	for _, object := range objects {
		suffix := path.Ext(object.Name)
		name, is := manifest.ParseName(strings.TrimSuffix(path.Base(object.Name), suffix))
		if is && slices.Contains(copySuffixes, suffix) &&
			object.Name == (&findings{root: root, name: name}).object(suffix) {
			all = append(all, stored{object, name})
		}
	}
	slices.SortStableFunc(all, func(a, b stored) int { return b.name.Compare(a.name) })
	return all, err
}

// readFindings returns the newest findings, which are empty if there are none. It writes nothing.
func (s *Store) readFindings(ctx context.Context, ownership archive.Ownership) (*findings, error) {
	for range findingsAttempts {
		known := s.findings.Load()
		all, err := s.listFindings(ctx, ownership.Root)
		if err != nil {
			return nil, err
		}
		found := &findings{root: ownership.Root}
		if len(all) > 0 {
			found.name = all[0].name
		}
		// A lower name is read too: the numbers begin again when the objects were lost.
		isCached := known != nil && known.root == found.root && !known.lost
		if isCached && (known.name == found.name || len(all) == 0) {
			return known, nil
		}
		if err := s.loadFindings(ctx, found, all); errors.Is(err, bucket.ErrMissing) {
			if isCached && known.name.Compare(found.name) > 0 { // The listing is out of date.
				return known, nil
			}
			continue
		} else if err != nil {
			return nil, err
		}
		if s.findings.CompareAndSwap(known, found) {
			return found, nil
		}
	}
	return nil, errFindingsChanged
}

// loadFindings fills in findings from the first intact object of their name.
func (s *Store) loadFindings(ctx context.Context, into *findings, all []stored) error {
	for _, object := range all {
		if object.name != into.name || object.Bytes > maxFindingsBytes {
			continue
		}
		data, err := s.prefix.Bucket().Read(ctx, object.Name, maxFindingsBytes)
		if err != nil && !errors.Is(err, bucket.ErrArchived) && !errors.Is(err, partitionlog.ErrChanged) {
			return err
		}
		if into.decode(data) {
			return nil
		}
	}
	if into.lost = len(all) > 0; into.lost {
		into.Problems = []string{fmt.Sprintf("the result of the last verification, %s, cannot be read",
			all[0].Name)}
	}
	return nil
}

// updateFindings stores what change makes of a copy of the newest findings. change must not write to the
// slices that it finds there.
func (s *Store) updateFindings(ctx context.Context, change func(*findings)) error {
	for range findingsAttempts {
		ownership, err := s.acquire(ctx)
		if err != nil {
			return err
		}
		before, err := s.readFindings(ctx, ownership)
		if err != nil {
			return err
		}
		next := *before.of(ownership)
		next.name, next.lost = manifest.Name{Owner: ownership.Owner, Sequence: before.name.Sequence + 1}, false
		change(&next)
		body := bucket.BodyOf(next.encode())
		if err = s.prefix.Bucket().Put(ctx, next.object(copySuffixes[0]), body); errors.Is(err, bucket.ErrExists) {
			continue
		} else if err != nil {
			return err
		}
		s.findings.CompareAndSwap(before, &next)
		if err := s.prefix.Bucket().Put(ctx, next.object(copySuffixes[1]), body); err != nil {
			return err
		}
		return s.removeFindingsBefore(ctx, &next)
	}
	return errFindingsChanged
}

func (s *Store) removeFindingsBefore(ctx context.Context, newest *findings) error {
	all, err := s.listFindings(ctx, newest.root)
	for _, object := range all {
		if object.name.Compare(newest.name) < 0 {
			err = cmp.Or(err, s.prefix.Bucket().Remove(ctx, object.Name))
		}
	}
	return err
}

// of returns the findings that concern an owner. Of an earlier owner's, those are the damaged objects, since
// a restore adopts segments without reading them.
func (f *findings) of(ownership archive.Ownership) *findings {
	if f.name.Owner == ownership.Owner || f.name == (manifest.Name{}) {
		return f
	}
	inherited := &findings{Chunks: f.Chunks, ChunkFaults: f.ChunkFaults, root: f.root, name: f.name}
	if len(f.Segments) > 0 {
		inherited.Segments, inherited.Problems = f.Segments, f.Problems
	}
	return inherited
}

// damageOf returns the known damage among the chunks of a backup, with up to maxFaults of their names.
func (f *findings) damageOf(needed *references) (problem string, objects []string) {
	count := 0
	for _, hash := range f.Chunks {
		if needed.chunks.hasHash(hash) {
			count++
		}
	}
	if count == 0 {
		return "", nil
	}
	problem = fmt.Sprintf("%d of its chunks cannot be used", count)
	for _, fault := range f.ChunkFaults {
		if needed.chunks.has(fault.Object) {
			if objects = append(objects, fault.Object); len(objects) == 1 {
				problem += ", such as " + fault.Problem
			}
		}
	}
	return problem, objects
}

// Verification describes the last verification of a backup that was the newest at that time.
type Verification struct {
	Backup     string    `json:"backup"`
	Time       time.Time `json:"time"`
	ReadBytes  int64     `json:"read_bytes"`  // of records, whose checksums were compared
	TotalBytes int64     `json:"total_bytes"` // of the records that a restore would use
	// Problems are those that no further backup ends. Damaged chunks are in Summary.Damage.
	Problems []string `json:"problems,omitempty"`
}

// verification returns nil if there is nothing to tell.
func (f *findings) verification() *Verification {
	if f.Time.IsZero() && len(f.Problems) == 0 {
		return nil
	}
	return &Verification{f.Backup, f.Time, f.ReadBytes, f.TotalBytes, f.Problems}
}
