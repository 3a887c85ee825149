package kafkaconfig

import (
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/protocol"
)

// Names of the broker configs about the disks of a broker. Kafka does not have DrainedLogDirs.
const (
	CordonedLogDirs = "cordoned.log.dirs"
	DrainedLogDirs  = "drained.log.dirs"
	LogDirMoveRate  = "replica.alter.log.dirs.io.max.bytes.per.second"
)

// AllLogDirs stands for every directory in CordonedLogDirs.
const AllLogDirs = "*"

func forDisks() []Definition {
	return []Definition{
		{
			Name: CordonedLogDirs, Type: List, Dynamic: true,
			Doc: "Directories of log.dirs that get no new replicas while the broker has others; * for all.",
		},
		{
			Name: DrainedLogDirs, Type: List, Dynamic: true, Hidden: true,
			Doc: "Directories of log.dirs that are cordoned, and whose replicas move to the broker's other ones.",
		},
		{
			Name: LogDirMoveRate, Type: Long, Default: maxInt64, Dynamic: true, Hidden: true, accept: atLeast(0),
			Doc: "Bytes per second that replicas move between directories. Unless it is set, the rate adapts.",
		},
	}
}

// SplitLogDirs returns the clean paths in a list of directories.
func SplitLogDirs(list string) (dirs []string) {
	for dir := range strings.SplitSeq(list, ",") {
		if dir = strings.TrimSpace(dir); dir != "" {
			dirs = append(dirs, path.Clean(dir))
		}
	}
	return dirs
}

// CheckLogDirs checks the directories that are added to a config of a broker with the directories has. The
// error is a *protocol.Error with INVALID_REQUEST. Other configs pass.
func CheckLogDirs(name, list string, has []string) error {
	if name != CordonedLogDirs && name != DrainedLogDirs {
		return nil
	}
	dirs := SplitLogDirs(list)
	if name == CordonedLogDirs && slices.Equal(dirs, []string{AllLogDirs}) {
		return nil
	}
	for _, dir := range dirs {
		if !slices.Contains(has, dir) {
			return protocol.Errorf(protocol.InvalidRequest, "%s must name directories of this broker's %s, "+
				"and %.200s is none of %s.", name, LogDirs, dir, strings.Join(has, ", "))
		}
	}
	return nil
}
