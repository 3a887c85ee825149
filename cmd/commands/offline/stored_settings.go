package offline

import (
	"errors"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/vfs"
)

// StoredSettings returns the settings of the cluster as a node would apply them after a start with these
// settings, by the metadata in its data directory. It returns none if the cluster has stored none.
//
// It changes no file and takes no lock, so it cannot keep the node from starting. The node may run, but then
// the call can fail because a file goes away.
func StoredSettings(fs vfs.FS, settings *config.Config) (entries []policy.Entry, err error) {
	s := &nodeSorting{settings: settings, fs: overlay.New(withoutLocks{fs})}
	home, err := storage.OpenStopped(storageConfig(s.fs, settings))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, home.Close()) }()
	if _, err := s.readMetadata(home); err != nil {
		return nil, err
	}
	stored := storedMetadata{s.current.Image()}
	state := policy.NewView(*settings, false, stored).State()
	if state.Err != nil || !state.IsStored() {
		return nil, state.Err
	}
	return state.Entries(stored.image), nil
}

// withoutLocks only opens the files that it is asked to lock.
type withoutLocks struct{ vfs.FS }

func (f withoutLocks) Lock(name string) (vfs.File, error) { return f.Open(name) }

// storedMetadata is the policy.Metadata of a data directory.
type storedMetadata struct{ image *image.Image }

func (m storedMetadata) Image() *image.Image { return m.image }
func (storedMetadata) CaughtUp() bool        { return true }
