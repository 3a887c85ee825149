package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// Backups may run at several nodes at once, and no clock decides which chunks can go. A backup takes its
// sequence number N before it uploads, names its chunks with N, and refers only to those and to the chunks of
// a kept backup. It fails if another one has become backup N meanwhile. So once backup N exists, a chunk with
// a number below N that no kept backup refers to will never be referred to.
//
// The chunks with the number N itself wait for the next backup. On a service without conditional writes, node
// 1 may write backup N and prune, and node 2 then replace it with a backup N that refers to its own chunks.

// removalsPerCheck is the number of objects that are removed after one check of bucket ownership.
const removalsPerCheck = 100

// chunkListing has the sizes of the objects in the folder of the chunks, by their names.
type chunkListing map[string]int64

func (s *Store) listChunks(ctx context.Context, root string) (chunkListing, error) {
	objects, err := s.prefix.Bucket().List(ctx, chunks.Root(root))
	listing := make(chunkListing, len(objects))
	for _, one := range objects {
		listing[one.Name] = one.Bytes
	}
	return listing, err
}

// chunksOf yields the chunks of a backup with the names of their objects.
func chunksOf(root string, m *manifest.Manifest) iter.Seq2[string, manifest.Chunk] {
	return func(yield func(string, manifest.Chunk) bool) {
		for i := range m.Topics {
			for index, p := range m.Topics[i].Partitions {
				for _, chunk := range p.Records.AllChunks() {
					if !yield(chunks.Name(root, originOf(&m.Topics[i], int32(index)), chunk.ChunkID), chunk) {
						return
					}
				}
			}
		}
	}
}

// references is what a backup needs in the bucket. It is small enough to be cached for all kept backups.
type references struct {
	chunks   objectSet    // a collision only keeps an object longer
	topics   []savedTopic // whose records a restore brings back
	groups   []uint64     // the Raft groups whose logs it has saved, of covered topics
	complete bool         // it lacks no records of covered topics

	tiered map[manifest.TopicID][]Range // the offsets of each partition of the covered tiered topics
	ends   map[string][]int64           // the end offset of each partition, by the name of its topic
}

// savedTopic is a topic that is covered or tiered. A backup that covers it has more than one that does not.
type savedTopic struct {
	id      manifest.TopicID
	covered bool
}

// objectSet is a set of objects, as the sorted hashes of their names. Results of verifications store it, so
// the hash must not change.
type objectSet []uint64

func hashOf(object string) uint64 {
	sum := sha256.Sum256([]byte(object))
	return binary.BigEndian.Uint64(sum[:])
}

func (s objectSet) has(object string) bool { return len(s) > 0 && s.hasHash(hashOf(object)) }

func (s objectSet) hasHash(hash uint64) bool {
	_, found := slices.BinarySearch(s, hash)
	return found
}

func (s *Store) referencesOf(ctx context.Context, root string, one stored) (*references, error) {
	if known, is := s.references.Load(one); is {
		return known.(*references), nil
	}
	m, err := s.open(ctx, one)
	if err != nil {
		return nil, err
	}
	return s.noteReferences(root, one, m), nil
}

// noteReferences caches and returns the references of a backup that has been read.
func (s *Store) noteReferences(root string, one stored, m *manifest.Manifest) *references {
	found := &references{complete: len(summaryOf(one, m).Unsaved) == 0, tiered: tieredOffsets(m)}
	found.ends = make(map[string][]int64, len(m.Topics))
	for object := range chunksOf(root, m) {
		found.chunks = append(found.chunks, hashOf(object))
	}
	slices.Sort(found.chunks)
	for i := range m.Topics {
		t := &m.Topics[i]
		if t.Covered || t.Tiered {
			found.topics = append(found.topics, savedTopic{t.ID, t.Covered})
		}
		for _, p := range t.Partitions {
			found.ends[t.Name] = append(found.ends[t.Name], keptOffsets(p).End)
			if t.Covered && p.Records != nil {
				found.groups = append(found.groups, p.Records.Group)
			}
		}
	}
	s.references.Store(one, found)
	return found
}

// restoredFrom returns the objects of the backups that topics have been, or are being, restored from.
func restoredFrom(i *image.Image) map[string]bool {
	objects := map[string]bool{}
	for topic := range i.Topics() {
		if object, _, _ := splitRestored(topic.Configs[kafkaconfig.RemoteRestored]); object != "" {
			objects[object] = true
		}
		if pending, is := pendingOf(topic); is {
			objects[pending.backup] = true
		}
	}
	return objects
}

// prune removes the obsolete backups of this cluster, and then its chunks that no kept backup refers to. all
// has the backups from new to old, beginning with the one just written. Those of earlier clusters stay.
func (n *Node) prune(
	ctx context.Context, ownership archive.Ownership, all []stored, listing chunkListing,
) error {
	if err := n.Store.prefix.CheckRemovals(); err != nil {
		return err
	}
	own := slices.DeleteFunc(all, func(one stored) bool { return one.name.Owner != ownership.Owner })
	pinned := restoredFrom(n.Env.Image())
	for _, one := range own { // incomplete backups must not push out the last complete one
		found, err := n.Store.referencesOf(ctx, ownership.Root, one)
		if err != nil && !errors.Is(err, manifest.ErrDamaged) {
			return err
		}
		if err == nil && found.complete {
			pinned[one.Name] = true
			break
		}
	}
	kept, err := n.pruneBackups(ctx, ownership.Root, own, pinned)
	if err != nil {
		return err
	}
	var obsolete []string
	for object := range listing {
		id, ok := chunks.Parse(object)
		if ok && id.Owner == ownership.Owner && id.Sequence < kept[0].name.Sequence {
			obsolete = append(obsolete, object)
		}
	}
	if len(obsolete) == 0 {
		return nil
	}
	newest := kept[0].name
	if kept, err = n.Store.listAgain(ctx, ownership, kept); err != nil {
		return err
	}
	kept = slices.DeleteFunc(kept, func(one stored) bool {
		return one.name.Owner != newest.Owner || one.name.Sequence > newest.Sequence
	})
	if planted.RemoveNeededChunks {
		kept = kept[:1]
	}
	for i := 0; i < len(kept) && len(obsolete) > 0; i++ {
		needed, err := n.Store.referencesOf(ctx, ownership.Root, kept[i])
		if errors.Is(err, bucket.ErrMissing) { // a newer backup has pruned it
			continue
		}
		if err != nil {
			return fmt.Errorf("it is not known which records %s needs; repair or remove it: %w", kept[i].Name, err)
		}
		obsolete = slices.DeleteFunc(obsolete, needed.chunks.has)
	}
	return n.Store.remove(ctx, obsolete, maxParallel)
}

// pruneBackups removes the backups that are obsolete and not needed, and returns the others.
func (n *Node) pruneBackups(ctx context.Context, root string, all []stored, needed map[string]bool,
) ([]stored, error) {
	retention := n.Retention()
	if len(all) <= retention.KeepLast {
		return all, nil
	}
	dated, err := n.Store.date(ctx, root, all)
	if err != nil {
		return nil, err
	}
	var kept []stored
	obsolete := retention.Obsolete(dated)
	for _, one := range all {
		if needed[one.Name] || !slices.Contains(obsolete, one.name) {
			kept = append(kept, one)
		} else if err := n.Store.prefix.Bucket().Remove(ctx, one.Name); err != nil {
			return nil, err
		}
	}
	return kept, nil
}

// date returns what retention needs to know about backups that are ordered from new to old. Topics count by
// their ids, so a topic that was created again does not replace the deleted one. Likewise, the
// Raft group that continues a partition after the loss of its quorum may lack records of the group before.
func (s *Store) date(ctx context.Context, root string, all []stored) ([]manifest.Dated, error) {
	dated, newer, newerGroups := make([]manifest.Dated, len(all)), map[savedTopic]bool{}, map[uint64]bool{}
	for i, backup := range all {
		when, err := s.timeOf(ctx, backup)
		if err != nil {
			return nil, err
		}
		dated[i] = manifest.Dated{Name: backup.name, Time: when}
		switch found, err := s.referencesOf(ctx, root, backup); {
		case errors.Is(err, manifest.ErrNewer): // It may have any topic.
			dated[i].LastOfTopic = true
		case errors.Is(err, manifest.ErrDamaged), errors.Is(err, bucket.ErrMissing): // An older one stands in.
		case err != nil:
			return nil, err
		default:
			for _, topic := range found.topics {
				dated[i].LastOfTopic = dated[i].LastOfTopic || !newer[topic]
				newer[topic], newer[savedTopic{id: topic.id}] = true, true
			}
			for _, group := range found.groups {
				dated[i].LastOfTopic = dated[i].LastOfTopic || !newerGroups[group]
				newerGroups[group] = true
			}
		}
	}
	return dated, nil
}

// remove removes objects for as long as the bucket belongs to this cluster.
func (s *Store) remove(ctx context.Context, objects []string, concurrency int) error {
	for some := range slices.Chunk(objects, removalsPerCheck) {
		if _, err := s.acquire(ctx); err != nil {
			return err
		}
		if err := s.prefix.CheckRemovals(); err != nil {
			return err
		}
		if err := eachOf(ctx, len(some), concurrency, func(ctx context.Context, i int) error {
			return s.prefix.Bucket().Remove(ctx, some[i])
		}); err != nil {
			return err
		}
	}
	return nil
}
