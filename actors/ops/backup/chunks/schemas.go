package chunks

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/bucket"
)

// Tiered storage uploads records between two backups, and those may need a schema that the last backup lacks.
// So before each upload the new records of the registry's topic go to the bucket too, as schema chunks.

// SchemaChunk is a chunk of the registry's topic that belongs to no backup. In place of a backup's sequence,
// its id has the Raft group of the partition.
type SchemaChunk struct {
	bucket.Object
	manifest.ChunkID
	Topic manifest.TopicID
}

// Source reads the chunk, and returns it as a source for a restore. Its errors are those of Source.Read.
func (c SchemaChunk) Source(ctx context.Context, b bucket.Bucket) (Source, error) {
	chunk := &manifest.Chunk{ChunkID: c.ChunkID, Bytes: c.Bytes}
	source := Source{
		Range: manifest.Range{Start: c.Base, End: c.End}, Name: c.Name, Bytes: c.Bytes, Chunk: chunk,
		MaxTimestamp: batch.NoTimestamp,
	}
	return source, source.Read(ctx, b, c.Base, func(batches []batch.Batch) error {
		for _, last := range batches {
			chunk.Last = fingerprintOf(last)
		}
		return nil
	})
}

func schemasFolder(root string) string { return root + "/schemas" }

func schemaChunkName(root string, topic manifest.TopicID, id manifest.ChunkID) string {
	return fmt.Sprintf("%s/%s-%s/0/%s.log",
		schemasFolder(root), image.SchemasTopic, image.TopicID(topic), stem(id))
}

// ListSchemas returns the schema chunks in a bucket, by their first offsets.
func ListSchemas(ctx context.Context, b bucket.Bucket, root string) (found []SchemaChunk, err error) {
	objects, err := b.List(ctx, schemasFolder(root))
	for _, object := range objects {
		chunk := SchemaChunk{Object: object}
		chunk.ChunkID, _ = Parse(object.Name)
		folder := strings.TrimPrefix(path.Base(path.Dir(path.Dir(object.Name))), image.SchemasTopic+"-")
		if chunk.Topic.UnmarshalText([]byte(folder)) == nil && chunk.Valid() &&
			object.Name == schemaChunkName(root, chunk.Topic, chunk.ChunkID) {
			found = append(found, chunk)
		}
	}
	slices.SortFunc(found, func(a, b SchemaChunk) int { return cmp.Compare(a.Base, b.Base) })
	return found, err
}

// savedSchemas says how far the bucket has the registry's topic.
type savedSchemas struct {
	saving chan struct{} // guards the other fields; unlike with a mutex, a wait can be cancelled
	group  uint64
	epoch  int32 // in which end was listed
	end    int64
}

// saveSchemas uploads the records of the registry's topic that no schema chunk has.
func (l *Leader) saveSchemas(ctx context.Context, p Partition) error {
	saved := &l.schemas
	select {
	case saved.saving <- struct{}{}:
		defer func() { <-saved.saving }()
	case <-ctx.Done():
		return ctx.Err()
	}
	led, err := l.leaderView(p)
	if err != nil {
		return err
	}
	group, epoch, stable := led.state.Group, led.state.Epoch, int64(led.view.LastStable())
	known := saved.group == group && saved.epoch == epoch
	if known && saved.end >= stable {
		return nil
	}
	ownership, err := l.prefix.Confirm(ctx)
	if err != nil {
		return err
	}
	if !known {
		listed, err := ListSchemas(ctx, l.prefix.Bucket(), ownership.Root)
		if err != nil {
			return err
		}
		saved.group, saved.epoch, saved.end = group, epoch, 0
		for _, chunk := range listed {
			if chunk.Owner == ownership.Owner && chunk.Sequence == group {
				saved.end = max(saved.end, chunk.End)
			}
		}
	}
	for from := max(saved.end, int64(led.view.LocalStart())); from < stable; {
		chunk, data, _, err := led.pack(from, stable, nil)
		if err != nil {
			return err
		}
		if from = chunk.End; len(data) > 0 {
			// The chunks leave no gap between them, so that a restore notices a lost one.
			chunk.Base, chunk.Owner, chunk.Sequence = saved.end, ownership.Owner, group
			name := func(root string) string { return schemaChunkName(root, p.Topic, chunk.ChunkID) }
			if err := l.upload(ctx, name, data); err != nil {
				return err
			}
			saved.end = chunk.End
		}
	}
	return nil
}
