package profiles

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/lockeddir"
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
	dir, err := lockeddir.Make(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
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
	return file, dir.Replace(filepath.Base(path), []byte(file.Text), 0o600)
}
