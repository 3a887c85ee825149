package convert

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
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
	kafkaFile    = regexp.MustCompile(`^meta\.properties$|[.-]checkpoint$|^[\w-][\w.-]*-\d+$`)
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
	dir := dirs[max(index, slices.IndexFunc(dirs, c.env.holdsNode))]
	if c.env.holdsNode(own) && !c.env.holdsNode(dir) {
		c.task(property, "The node would start empty in %s, but its data is in %s. Move the data, or choose "+
			"with --data-dir.", dir, own)
	}
	if isNamed && len(dirs) > 1 {
		c.env.warn(property, "a node has one directory, so only %s is used", dir)
	}
	c.set("data_dir", dir, property)
	isDefault := func(pair string) bool { return pair == imageDataDir }
	source.Environ = slices.DeleteFunc(slices.Clone(source.Environ), isDefault)
}

func (c *conversion) logDirs() (property string, dirs []string) {
	property = "log.dirs"
	isForMessages := c.env.bitnami && c.env.variables["log.dir"] == "KAFKA_LOG_DIR"
	if c.env.values[property] == "" && c.env.values["log.dir"] != "" && !isForMessages {
		property = "log.dir"
	}
	for dir := range strings.SplitSeq(c.file.Get(property), ",") {
		if dir = strings.TrimSpace(dir); dir != "" {
			dirs = append(dirs, dir)
		}
	}
	return property, dirs
}

func (c *conversion) refuseKafkaData(property string, dirs ...string) {
	isOfKafka := func(entry fs.DirEntry) bool { return kafkaFile.MatchString(entry.Name()) }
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
