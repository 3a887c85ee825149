package profiles

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// update edits the file of profiles and returns its new content. A lock on the directory keeps concurrent
// commands from losing each other's changes.
func update(environ []string, edit func(*document) error) (*session.Profiles, error) {
	path, named := session.ProfilesPath(environ)
	if !named && !filepath.IsAbs(path) {
		return nil, ops.Misuse("HOME is not set; name the file of profiles with CHRONIK_PROFILES")
	}
	if linked, err := filepath.EvalSymlinks(path); err == nil {
		path = linked
	} else if _, err := os.Readlink(path); err == nil {
		return nil, fmt.Errorf("%s is a link to a file that does not exist", path)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	_ = unix.Flock(int(dir.Fd()), unix.LOCK_EX) // NFS may refuse the lock, and the write is atomic without it.
	file := &session.Profiles{Path: path}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		if file, err = session.ReadProfiles(environ); err != nil {
			return nil, err
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(err, fmt.Errorf("%s is not an ordinary file", path))
	}
	edited := newDocument(file)
	if err := edit(edited); err != nil {
		return nil, err
	}
	if file, err = edited.result(); err != nil {
		return nil, err
	}
	return file, cmp.Or(replace(path, file.Text), dir.Sync())
}

// replace writes a file atomically, with mode 0600.
func replace(path, text string) error {
	temporary, err := os.CreateTemp(filepath.Dir(path), ".profiles-*")
	if err != nil {
		return err
	}
	_, err = temporary.WriteString(text)
	if err = cmp.Or(err, temporary.Sync(), temporary.Close()); err == nil {
		err = os.Rename(temporary.Name(), path)
	}
	if err != nil {
		_ = os.Remove(temporary.Name()) // The first error says more.
	}
	return err
}
