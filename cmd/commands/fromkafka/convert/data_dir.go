package convert

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/lazy"
)

// imageDataDir is the variable that Chronik's image sets. It is a default, and no choice of the operator.
const imageDataDir = "CHRONIK_DATA_DIR=/data"

const (
	mountsFile      = "/proc/self/mountinfo"
	mountPointField = 4
)

var (
	// defaultDataDirs are the directories of Confluent's, Bitnami's and Apache's images.
	defaultDataDirs = []string{
		"/var/lib/kafka/data", "/bitnami/kafka/data", "/tmp/kafka-logs", "/tmp/kraft-combined-logs",
	}
	mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	kafkaFile    = lazy.Regexp(`^meta\.properties$|[.-]checkpoint$|^[\w-][\w.-]*-\d+$`)
)

// chooseDataDir puts the data where Kafka would, since that is where the volume is. It refuses Kafka's own
// data: beside it, an empty node would look as if all records were lost.
func (c *conversion) chooseDataDir(source *config.Source) {
	own := c.native.DataDir
	inImage := slices.Contains(source.Environ, imageDataDir) && source.Flags["data_dir"] == ""
	isChosen := !inImage && own != config.Default().DataDir || source.Flags["data_dir"] != ""
	property, dirs := c.logDirs()
	isNamed := len(dirs) > 0
	if !isNamed && !isChosen {
		dirs = defaultDataDirs
	}
	c.refuseKafkaData(property, dirs...)
	c.refuseKafkaData("metadata.log.dir", c.env.values["metadata.log.dir"])
	index := slices.IndexFunc(dirs, func(dir string) bool {
		return inImage && (c.env.holdsNode(dir) || c.isOnVolume(dir)) || !inImage && isNamed
	})
	if isChosen || index < 0 {
		if !slices.Contains(dirs, own) {
			c.refuseKafkaData("", own)
		}
		if isNamed && dirs[0] != own {
			c.env.warn(property, "it is not used; the data is in %s", own)
		}
		return
	}
	// Another order of the directories, or one more volume, must not hide the node's data.
	dir := dirs[max(index, slices.IndexFunc(dirs, c.env.isDataDir))]
	if c.env.holdsNode(own) && !c.env.holdsNode(dir) {
		c.task(property, "The node would start empty in %s, but its data is in %s. Move the data, or choose "+
			"with --data-dir.", dir, own)
	}
	if isNamed && c.native.DataDirs == "" {
		c.chooseFurtherDirs(property, dir, dirs, inImage)
	}
	c.set("data_dir", dir, property)
	isDefault := func(pair string) bool { return pair == imageDataDir }
	source.Environ = slices.DeleteFunc(slices.Clone(source.Environ), isDefault)
}

// chooseFurtherDirs makes Kafka's other directories the node's data_dirs. A node that has used only home so
// far keeps to it, since replicas elsewhere would end the way back to the version that it ran before.
func (c *conversion) chooseFurtherDirs(property, home string, dirs []string, inImage bool) {
	listed, _ := c.env.read(filepath.Join(home, "shards.properties")) // It names a disk that is not mounted.
	isUsed := func(dir string) bool {
		return c.env.holdsNode(dir) || strings.Contains(listed+"\n", ","+filepath.Clean(dir)+"\n")
	}
	var further []string
	for _, dir := range dirs {
		switch {
		case dir == home:
		case inImage && !isUsed(dir) && !c.isOnVolume(dir):
			c.env.warn(property, "%s is on no volume, and is not used", dir)
		default:
			further = append(further, dir)
		}
	}
	switch {
	case len(further) == 0:
	case c.env.holdsNode(home) && !slices.ContainsFunc(further, isUsed):
		c.env.warn(property, "this node has used only %s so far; to add the others, set CHRONIK_DATA_DIRS", home)
	default:
		c.set("data_dirs", strings.Join(further, ","), property)
	}
}

func (c *conversion) logDirs() (property string, dirs []string) {
	property = "log.dirs"
	isForMessages := c.env.bitnami && c.env.variables["log.dir"] == "KAFKA_LOG_DIR"
	if c.env.values[property] == "" && c.env.values["log.dir"] != "" && !isForMessages {
		property = "log.dir"
	}
	return property, splitDirs(c.file.Get(property))
}

func splitDirs(list string) (dirs []string) {
	for dir := range strings.SplitSeq(list, ",") {
		if dir = strings.TrimSpace(dir); dir != "" {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func (c *conversion) refuseKafkaData(property string, dirs ...string) {
	isOfKafka := func(entry fs.DirEntry) bool { return kafkaFile().MatchString(entry.Name()) }
	for _, dir := range dirs {
		if dir == "" || c.env.holdsNode(dir) {
			continue
		}
		if entries, err := os.ReadDir(c.env.root + dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			c.task(property, "The directory may hold Kafka's own data: %v.", err)
		} else if slices.ContainsFunc(entries, isOfKafka) {
			c.task(property, "%s holds Kafka's own data, which a node cannot open. Give it an empty volume, and "+
				"copy the topics from the running Kafka with chronik-server import.", dir)
		}
	}
}

// holdsNode reports whether a directory has the identity that storage/datadir writes.
func (e *environment) holdsNode(dir string) bool {
	identity, err := e.read(filepath.Join(dir, "meta.properties"))
	return err == nil && slices.Contains(strings.Fields(identity), "format=chronik")
}

// isDataDir reports whether a directory holds a node, and is not one of its further disks.
func (e *environment) isDataDir(dir string) bool {
	identity, _ := e.read(filepath.Join(dir, "meta.properties")) // holdsNode covers an error.
	return e.holdsNode(dir) && !strings.Contains(identity, "\nshard.of=")
}

// isOnVolume reports whether a directory is at or below a mount point. That it exists says nothing, because a
// mount creates all of its parents. A mount at /tmp is the scratch space of a read-only container.
func (c *conversion) isOnVolume(dir string) bool {
	mounts, unreadable := c.env.read(mountsFile)
	dir, err := filepath.Abs(dir)
	if err := cmp.Or(unreadable, err); err != nil {
		c.task("", "The volumes cannot be found: %v. Choose the directory with --data-dir.", err)
		return false
	}
	for line := range strings.Lines(mounts) {
		fields := strings.Split(line, " ")
		if len(fields) <= mountPointField {
			continue
		}
		point := mountEscapes.Replace(fields[mountPointField])
		if point != "/" && point != "/tmp" && strings.HasPrefix(dir+"/", point+"/") {
			return true
		}
	}
	return false
}
