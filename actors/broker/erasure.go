package broker

import (
	"cmp"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// eraseAfter returns the deadline of deleted records.
func (r *resources) eraseAfter() time.Duration {
	return cmp.Or(r.options.Config.Storage.EraseAfter, 24*time.Hour)
}

// allowHolesAfterUpgrade keeps segments in their old format while a rolling upgrade can be rolled back.
func (r *resources) allowHolesAfterUpgrade() {
	current := r.current
	for _, s := range r.shards.All() {
		s.Shared.AllowHoles(func() bool { return current.Image().Reads(image.PolicyFormat) })
	}
}

// keptFolderFinder returns the function that looks for old set-aside folders.
func (r *resources) keptFolderFinder() func() {
	reporter, fsys, age, shards := r.report, r.options.FS, r.eraseAfter(), r.shards
	return func() {
		var partitions, others []string
		for _, s := range shards.Working() {
			partitions, others = append(partitions, s.Topics()), append(others, s.Path(), s.Shared.Store().Dir())
		}
		reporter.FindKeptFolders(fsys, age, partitions, others)
	}
}
