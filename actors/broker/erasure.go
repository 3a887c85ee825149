package broker

import (
	"cmp"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// eraseAfter returns the deadline of deleted records.
func eraseAfter(options *Options) time.Duration {
	return cmp.Or(options.Config.Storage.EraseAfter, 24*time.Hour)
}

// allowHolesAfterUpgrade keeps segments in their old format while a rolling upgrade can be rolled back.
func (d *nodeStorage) allowHolesAfterUpgrade(current *metadata.Current) {
	for _, s := range d.shards.All() {
		s.Shared.AllowHoles(func() bool { return current.Image().Reads(image.PolicyFormat) })
	}
}

// keptFolderFinder returns the function that looks for old set-aside folders.
func (d *nodeStorage) keptFolderFinder(reporter *report.Reporter, options *Options) func() {
	fsys, age := listingFS{options.FS, d.shards}, eraseAfter(options)
	return func() {
		var partitions, others []string
		for _, s := range d.shards.Working() {
			partitions, others = append(partitions, s.Topics()), append(others, s.Path(), s.Shared.Store().Dir())
		}
		reporter.FindKeptFolders(fsys, age, partitions, others)
	}
}

// listingFS lists each folder through the file system of its disk, which does not wait for one that hangs.
type listingFS struct {
	vfs.FS
	shards *shard.Set
}

func (l listingFS) of(name string) vfs.FS {
	for _, s := range l.shards.All() {
		if s.Condition != nil && strings.HasPrefix(name+"/", s.Disk+"/") {
			return s.FS
		}
	}
	return l.FS
}

func (l listingFS) List(dir string) ([]string, error) { return l.of(dir).List(dir) }

func (l listingFS) Stat(name string) (vfs.Info, error) { return l.of(name).Stat(name) }
