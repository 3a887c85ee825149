package report

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/vfs"
)

// maxKeptFolders is how many folders the status names.
const maxKeptFolders = 10

// isKeptFolder reports whether a name is that of data which only the operator deletes, or of a deleted
// partition that could not be removed. The folder of a partition ends in a digit.
func isKeptFolder(name string, amongPartitions bool) bool {
	if amongPartitions {
		return strings.HasSuffix(name, "-stray") || strings.HasSuffix(name, "-delete")
	}
	return strings.HasPrefix(name, ".removed-") || strings.HasPrefix(name, ".salvaged-") ||
		strings.HasPrefix(name, ".replaced-")
}

// FindKeptFolders has the status name the set-aside folders that have not changed for the given time. It
// lists the directories of the partitions and the other given ones.
func (r *Reporter) FindKeptFolders(fsys vfs.FS, age time.Duration, partitions, others []string) {
	var found []string
	for _, dir := range slices.Concat(others, partitions) {
		names, _ := fsys.List(dir) // Disk errors are reported elsewhere.
		for _, name := range names {
			if !isKeptFolder(name, slices.Contains(partitions, dir)) {
				continue
			}
			if info, err := fsys.Stat(path.Join(dir, name)); err == nil && r.Now().Sub(info.ModTime) > age {
				found = append(found, path.Join(dir, name))
			}
		}
	}
	if more := len(found) - maxKeptFolders; more > 0 {
		found = append(found[:maxKeptFolders], fmt.Sprintf("and %d more", more))
	}
	r.keptFolders.Store(new(strings.Join(found, ", ")))
}

func (r *Reporter) keptFolderAlarms() []admin.Alarm {
	folders := r.keptFolders.Load()
	if folders == nil || *folders == "" {
		return nil
	}
	alarm := admin.AlarmOf(events.Erasure, r.Node)
	alarm.Advice = "delete them when you need nothing from them, or move them away; " + alarm.Advice
	return alarm.For(fmt.Sprintf("node %d has set-aside files that are older than storage.erase_after, "+
		"and may hold deleted records: %s", r.Node, *folders))
}
