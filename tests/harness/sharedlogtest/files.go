package sharedlogtest

import (
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// EachFile calls fn with the content of every file below a directory. It skips what a running node removes
// meanwhile.
func EachFile(disk vfs.FS, dir string, fn func(name string, data []byte)) error {
	names, err := disk.List(dir)
	for _, name := range names {
		name = path.Join(dir, name)
		var data []byte
		if info, _ := disk.Stat(name); info.IsDir { // ReadFile has the same error.
			err = EachFile(disk, name, fn)
		} else if data, err = vfs.ReadFile(disk, name, 1<<30); err == nil {
			fn(name, data)
		}
		if err != nil && !vfs.IsNotExist(err) {
			return err
		}
		err = nil
	}
	return err
}
