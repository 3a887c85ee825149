package archive

import (
	"encoding/base64"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The two objects of a remote segment end in these.
const (
	SuffixLog   = ".log"
	SuffixIndex = ".index"
)

// suffixPart ends the name of a file that a bucket in a folder was writing.
const suffixPart = ".part"

// These folders are below the root.
const (
	folderBackups = "backups"
	folderTopics  = "topics"
)

// Backups returns the folder of the backups.
func (c Ownership) Backups() string { return c.Root + "/" + folderBackups }

func topicsIn(root string) string { return root + "/" + folderTopics }

// idEncoding writes topic ids as Kafka does; they have idLength characters then.
var idEncoding = base64.RawURLEncoding.Strict()

const idLength = 22

// FolderOfTopic returns the folder of all partitions of a topic.
func FolderOfTopic(root, topic string, id [16]byte) string {
	// Most file systems take names of 255 bytes, and that of a topic may have 249.
	if len(topic) > maxTopicInFolder {
		return topicsIn(root) + "/" + topic[:maxTopicInFolder] + "~-" + idEncoding.EncodeToString(id[:])
	}
	return topicsIn(root) + "/" + topic + "-" + idEncoding.EncodeToString(id[:])
}

// maxTopicInFolder is where the name of a topic is cut in that of its folder, with a tilde behind it.
const maxTopicInFolder = 255 - idLength - 2

// parseTopicFolder takes the last part of what FolderOfTopic returns apart.
func parseTopicFolder(name string) (topic string, id [16]byte, ok bool) {
	dash := len(name) - idLength - 1
	if dash < 1 || name[dash] != '-' {
		return "", id, false
	}
	n, err := idEncoding.Decode(id[:], []byte(name[dash+1:]))
	return name[:dash], id, err == nil && n == len(id)
}

// Folder returns the folder of the segments of a partition.
func Folder(root string, of partitionlog.Origin) string {
	return FolderOfTopic(root, of.Topic, of.TopicID) + "/" + strconv.Itoa(int(of.Partition))
}

// Name returns the name of a segment's objects without their suffix.
func Name(root string, of partitionlog.Origin, id partitionlog.RemoteID) string {
	return Folder(root, of) + "/" + stem(id)
}

const stemFormat = "%020d-%020d-%d-%08x%08x"

func stem(id partitionlog.RemoteID) string {
	return fmt.Sprintf(stemFormat, int64(id.Base), int64(id.End), id.Owner, id.Group, id.Unique)
}

// Parse returns the segment that an object belongs to, and what its name ends in. It is false for everything
// that no cluster has written: such an object is left alone. What is left of a half-written file belongs to
// its segment.
func Parse(name string) (id partitionlog.RemoteID, suffix string, ok bool) {
	name = path.Base(name)
	dot := strings.IndexByte(name, '.')
	if dot < 0 {
		return id, "", false
	}
	name, suffix = name[:dot], name[dot:]
	var base, end int64
	if _, err := fmt.Sscanf(name, stemFormat, &base, &end, &id.Owner, &id.Group, &id.Unique); err != nil {
		return id, "", false
	}
	id.Base, id.End = protocol.Offset(base), protocol.Offset(end)
	ours := suffix == SuffixLog || suffix == SuffixIndex || strings.HasSuffix(suffix, suffixPart)
	return id, suffix, ours && stem(id) == name && base >= 0 && end > base
}

// isPartitionFolder reports whether the last part of a folder's name is the number of a partition.
func isPartitionFolder(folder string) bool {
	number, err := strconv.ParseUint(path.Base(folder), 10, 31)
	return err == nil && strconv.FormatUint(number, 10) == path.Base(folder)
}
