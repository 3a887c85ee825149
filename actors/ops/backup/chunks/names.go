package chunks

import (
	"fmt"
	"path"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	stemFormat = "%020d-%020d-%d-%d-%s"
	// maxTopicLength keeps the name of a topic's folder within the 255 bytes of most file systems.
	maxTopicLength = 200
)

// Root returns the folder of all chunks below the root folder of a cluster.
func Root(root string) string { return root + "/records" }

// Folder returns the folder of the chunks of a partition.
func Folder(root string, of partitionlog.Origin) string {
	topic := of.Topic[:min(len(of.Topic), maxTopicLength)]
	return fmt.Sprintf("%s/%s-%s/%d", Root(root), topic, image.TopicID(of.TopicID), of.Partition)
}

// Name returns the name of a chunk's object.
func Name(root string, of partitionlog.Origin, id manifest.ChunkID) string {
	return Folder(root, of) + "/" + stem(id) + ".log"
}

func stem(id manifest.ChunkID) string {
	return fmt.Sprintf(stemFormat, id.Base, id.End, id.Owner, id.Sequence, id.Sum)
}

// Parse returns the chunk that an object is, or is an unfinished upload of. It returns false for a name that
// no backup gives.
func Parse(name string) (id manifest.ChunkID, ok bool) {
	text, suffix, _ := strings.Cut(path.Base(name), ".")
	_, err := fmt.Sscanf(text, stemFormat, &id.Base, &id.End, &id.Owner, &id.Sequence, &id.Sum)
	known := suffix == "log" || strings.HasSuffix(suffix, ".part")
	return id, err == nil && known && strings.Count(name, "/") == 4 && id.Valid() && stem(id) == text
}
