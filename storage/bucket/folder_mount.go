package bucket

import (
	"bytes"
	"errors"
	"fmt"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// marker is an object that tells the right volume from an empty mount point, or from another volume.
type marker struct {
	name    string
	content []byte // nil if it only has to exist; then it may be a directory
}

func (m *marker) missing() error {
	return permanentError{fmt.Errorf("it is not the folder that was claimed, since %s is missing or "+
		"has changed; is it mounted?", m.name)}
}

func (f *folder) requireMarker(m *marker) { f.marker.Store(m) }

func (f *folder) withMarker(m *marker) store {
	view := &folder{fs: f.fs, root: f.root, count: f.count}
	view.marker.Store(m)
	return view
}

// checkRoot returns an error unless the root is a directory.
func (f *folder) checkRoot() error {
	info, err := f.fs.Stat(f.root)
	switch {
	case vfs.IsNotExist(err):
		return permanentError{errors.New("the folder does not exist; is it mounted?")}
	case err != nil:
		return err
	case !info.IsDir:
		return permanentError{errors.New("it is a file, not a folder")}
	}
	return nil
}

// guarded makes a change only while the marker is there. The volume can go at any moment, so the change
// counts only if the marker is still there afterwards.
func (f *folder) guarded(change func() error) error {
	if err := f.checkMarker(); err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	return f.checkMarker()
}

// checkMarker returns an error unless the folder holds the marker with its content.
func (f *folder) checkMarker() error {
	m := f.marker.Load()
	if m == nil {
		return nil
	}
	if m.content == nil {
		return f.checkExists(m)
	}
	content, err := vfs.ReadFile(f.fs, f.at(m.name), int64(len(m.content)))
	if absent(err) || errors.Is(err, vfs.ErrTooLarge) || err == nil && !bytes.Equal(content, m.content) {
		return m.missing()
	}
	return err
}

// checkAbsence returns an error if objects in dir may seem absent only because the volume is. The directory
// of the marker is exempt, so that callers can find out what has become of the marker.
func (f *folder) checkAbsence(dir string) error {
	m := f.marker.Load()
	if m == nil || dir == path.Dir(m.name) {
		return nil
	}
	return f.checkExists(m)
}

func (f *folder) checkExists(m *marker) error {
	_, err := f.fs.Stat(f.at(m.name))
	if absent(err) {
		return m.missing()
	}
	return err
}
