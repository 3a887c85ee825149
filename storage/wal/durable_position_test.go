package wal_test

import (
	"errors"
	"maps"
	"path"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const markedDir = "/data/wal"

// markedLog is a log whose marks are kept elsewhere.
type markedLog struct {
	disk    *vfs.Mem
	options wal.Options
	index   uint64
}

func newMarkedLog() *markedLog {
	l := &markedLog{disk: vfs.NewMem(), options: wal.Options{FileBytes: 16 << 10, Owner: [16]byte{1}}}
	l.options.RecordPosition = func(m wal.DurablePosition) error { l.options.MinPosition = m; return nil }
	return l
}

func (l *markedLog) open(t *testing.T) *wal.WAL {
	t.Helper()
	log, err := wal.Open(l.disk, markedDir, l.options)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// write appends so many entries of a KiB, durably.
func (l *markedLog) write(t *testing.T, log *wal.WAL, entries int) {
	t.Helper()
	for range entries {
		l.index++
		entry := wal.Entry{Term: 1, Index: l.index, Data: make([]byte, 1<<10)}
		if err := log.Append([]wal.Update{{Group: 1, Entries: []wal.Entry{entry}}}); err != nil {
			t.Fatal(err)
		}
		if err := log.Sync(); err != nil {
			t.Fatal(err)
		}
	}
}

// content returns all files below a directory.
func content(t *testing.T, disk vfs.FS, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	names, err := disk.List(dir)
	if vfs.IsNotExist(err) {
		return files
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		data, err := vfs.ReadFile(disk, path.Join(dir, name), 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(data)
	}
	return files
}

func remove(t *testing.T, disk vfs.FS, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := disk.Remove(path.Join(markedDir, name)); err != nil {
			t.Fatal(err)
		}
	}
}

func walNames(t *testing.T, disk vfs.FS) (names []string) {
	t.Helper()
	all, err := disk.List(markedDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range all {
		if strings.HasSuffix(name, ".wal") {
			names = append(names, name)
		}
	}
	return names
}

// restore puts what a directory held once in the place of what it holds.
func restore(t *testing.T, disk *vfs.Mem, files map[string]string) {
	t.Helper()
	names, err := disk.List(markedDir)
	if err != nil {
		t.Fatal(err)
	}
	remove(t, disk, names...)
	for name, data := range files {
		if err := vfs.WriteFileSync(disk, path.Join(markedDir, name), []byte(data)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestALogThatHasForgottenIsRefusedUntouched takes away from a log, after a clean stop and after a crash, what
// people take away. What is left must be found as it was, so that they can bring back the rest.
func TestALogThatHasForgottenIsRefusedUntouched(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, disk *vfs.Mem, earlier map[string]string){
		"all files": func(t *testing.T, disk *vfs.Mem, _ map[string]string) { restore(t, disk, nil) },
		"its directory": func(t *testing.T, disk *vfs.Mem, _ map[string]string) {
			restore(t, disk, nil)
			if err := disk.Remove(markedDir); err != nil {
				t.Fatal(err)
			}
		},
		"the log, but not the spares": func(t *testing.T, disk *vfs.Mem, _ map[string]string) {
			remove(t, disk, walNames(t, disk)...)
		},
		"the newest file": func(t *testing.T, disk *vfs.Mem, _ map[string]string) {
			logs := walNames(t, disk)
			remove(t, disk, logs[len(logs)-1])
		},
		"all since an earlier copy": restore,
		"all, and there is another log": func(t *testing.T, disk *vfs.Mem, _ map[string]string) {
			other := newMarkedLog()
			other.disk, other.options.Owner = disk, [16]byte{2}
			restore(t, disk, nil)
			log := other.open(t)
			other.write(t, log, 1000) // so it has come further than the right one
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
		},
	} {
		for _, clean := range []bool{true, false} {
			l := newMarkedLog()
			log := l.open(t)
			l.write(t, log, 3)
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			earlier := content(t, l.disk, markedDir)
			log = l.open(t)
			l.write(t, log, 400)
			if clean {
				if err := log.Close(); err != nil {
					t.Fatal(err)
				}
			}
			l.disk = l.disk.DurableClone()
			damage(t, l.disk, earlier)
			before := content(t, l.disk, markedDir)
			_, err := wal.Open(l.disk, markedDir, l.options)
			if _, is := errors.AsType[*wal.MissingError](err); !is {
				t.Errorf("without %s (clean stop: %v): got %v, want a MissingError", name, clean, err)
			}
			if after := content(t, l.disk, markedDir); !maps.Equal(before, after) {
				t.Errorf("without %s: the refused log was changed", name)
			}
		}
	}
}

// TestAnEarlierCopyOfTheNewestFileIsRefused: it has the right name and the right incarnation, and lacks its end.
func TestAnEarlierCopyOfTheNewestFileIsRefused(t *testing.T) {
	l := newMarkedLog()
	log := l.open(t)
	l.write(t, log, 2)
	copied := content(t, l.disk, markedDir)
	l.write(t, log, 2)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	restore(t, l.disk, copied)
	_, err := wal.Open(l.disk, markedDir, l.options)
	if _, is := errors.AsType[*wal.MissingError](err); !is {
		t.Errorf("got %v, want a MissingError", err)
	}
}
