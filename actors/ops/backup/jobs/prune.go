package jobs

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"slices"
	"strings"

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
// a number up to N that no kept backup refers to will never be referred to.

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
	chunks   []uint64           // sorted hashes of the names of objects; a collision only keeps an object longer
	tiered   []manifest.TopicID // covered topics that have records in tiered storage
	complete bool               // it lacks no records of covered topics
}

var nameSeed = maphash.MakeSeed()

func (s *Store) referencesOf(ctx context.Context, root string, one stored) (*references, error) {
	if known, is := s.references.Load(one); is {
		return known.(*references), nil
	}
	m, err := s.open(ctx, one)
	if err != nil {
		return nil, err
	}
	found := &references{complete: len(summaryOf(one, m).Unsaved) == 0}
	for object := range chunksOf(root, m) {
		found.chunks = append(found.chunks, maphash.String(nameSeed, object))
	}
	slices.Sort(found.chunks)
	for i := range m.Topics {
		if t := &m.Topics[i]; t.Covered && t.Tiered {
			found.tiered = append(found.tiered, t.ID)
		}
	}
	s.references.Store(one, found)
	return found, nil
}

// restoredFrom returns the objects of the backups that topics have been, or are being, restored from.
func restoredFrom(i *image.Image) map[string]bool {
	objects := map[string]bool{}
	for topic := range i.Topics() {
		if object := topic.Configs[kafkaconfig.RemoteRestored]; object != "" {
			objects[strings.TrimSuffix(object, atCutSuffix)] = true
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
	kept, err := n.Store.pruneBackups(ctx, own, pinned)
	if err != nil {
		return err
	}
	if planted.RemoveNeededChunks {
		kept = kept[:1]
	}
	var obsolete []string
	for object := range listing {
		id, ok := chunks.Parse(object)
		if ok && id.Owner == ownership.Owner && id.Sequence <= kept[0].name.Sequence {
			obsolete = append(obsolete, object)
		}
	}
	for i := 0; i < len(kept) && len(obsolete) > 0; i++ {
		needed, err := n.Store.referencesOf(ctx, ownership.Root, kept[i])
		if errors.Is(err, bucket.ErrMissing) { // a newer backup has pruned it
			continue
		}
		if err != nil {
			return fmt.Errorf("it is not known which records %s needs; repair or remove it: %w", kept[i].Name, err)
		}
		obsolete = slices.DeleteFunc(obsolete, func(object string) bool {
			_, found := slices.BinarySearch(needed.chunks, maphash.String(nameSeed, object))
			return found
		})
	}
	return n.Store.remove(ctx, obsolete, maxParallel)
}

// pruneBackups removes the backups that are obsolete and not needed, and returns the others.
func (s *Store) pruneBackups(ctx context.Context, all []stored, needed map[string]bool) ([]stored, error) {
	if len(all) <= manifest.KeptNewest {
		return all, nil
	}
	dated := make([]manifest.Dated, len(all))
	for i, one := range all {
		when, err := s.timeOf(ctx, one)
		if err != nil {
			return nil, err
		}
		dated[i] = manifest.Dated{Name: one.name, Time: when}
	}
	var kept []stored
	obsolete := manifest.Obsolete(dated)
	for _, one := range all {
		if needed[one.Name] || !slices.Contains(obsolete, one.name) {
			kept = append(kept, one)
		} else if err := s.prefix.Bucket().Remove(ctx, one.Name); err != nil {
			return nil, err
		}
	}
	return kept, nil
}

// remove removes objects for as long as the bucket belongs to this cluster.
func (s *Store) remove(ctx context.Context, objects []string, concurrency int) error {
	for some := range slices.Chunk(objects, removalsPerCheck) {
		if _, err := s.acquire(ctx); err != nil {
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

// Keeps reports whether the segments of a deleted tiered topic are still needed, by a kept backup of this
// cluster that covers the topic or by a restore that copies them.
func (s *Store) Keeps(ctx context.Context, i *image.Image, id [16]byte) (bool, error) {
	for topic := range i.Topics() {
		if pending, is := pendingOf(topic); is && pending.topic == id {
			return true, nil
		}
	}
	ownership, err := s.prefix.ReadOwnership(ctx)
	if err != nil {
		return false, err
	}
	all, err := s.list(ctx, ownership)
	for _, one := range all {
		if one.name.Owner != ownership.Owner {
			continue
		}
		switch needed, err := s.referencesOf(ctx, ownership.Root, one); {
		case errors.Is(err, bucket.ErrMissing): // it was pruned meanwhile
		case err != nil:
			return false, err
		case slices.Contains(needed.tiered, id):
			return true, nil
		}
	}
	return false, err
}
