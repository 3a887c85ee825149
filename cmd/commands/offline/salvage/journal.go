package salvage

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	journalVersion  = 1
	maxJournalBytes = 1 << 30
)

// journal says how to complete a salvage, and then records it. Paths are relative to the data directory.
type journal struct {
	Version int `json:"version"`
	// NewestWAL is the last WAL file before the salvage. A later one is the commit.
	NewestWAL uint32   `json:"newest_wal"`
	Folder    string   `json:"folder"`
	Aside     []string `json:"aside"`
	Install   []string `json:"install"`
	Indexes   []string `json:"indexes"` // to be removed from the folder of the WAL
	Report    Report   `json:"report"`
}

func (o *Options) newestWAL() (uint32, error) {
	sequences, err := walFiles(o.FS, o.logDir())
	return slices.Max(append(sequences, 0)), err
}

func (p *plan) newJournal() (_ *journal, err error) {
	names, err := p.FS.List(p.Dir)
	if err != nil {
		return nil, err
	}
	j := &journal{Version: journalVersion, Indexes: p.indexes, Report: p.report}
	for at := time.Now(); j.Folder == "" || slices.Contains(names, j.Folder); at = at.Add(time.Second) {
		j.Folder = ".salvaged-" + at.UTC().Format("20060102T150405Z")
	}
	if j.NewestWAL, err = p.newestWAL(); err != nil {
		return nil, err
	}
	root := p.staged(p.Dir)
	err = walkTree(p.FS, root, func(name string, isDir bool) error {
		if name = strings.TrimPrefix(name, root+"/"); !isDir {
			j.Install, p.aside = append(j.Install, name), append(p.aside, path.Join(p.Dir, name))
		}
		return nil
	})
	for _, name := range slices.Compact(slices.Sorted(slices.Values(p.aside))) {
		if p.exists(name) {
			j.Aside = append(j.Aside, p.relative(name))
		}
	}
	return j, err
}

// commit writes the journal and the new state of the WAL.
func (p *plan) commit(j *journal) (err error) {
	writable, err := storage.Inspect(p.storage(p.view.Base()))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writable.Close()) }()
	writable.Log.Exact = writable.Log.Exact && p.node.Log.Exact
	data, err := json.MarshalIndent(j, "", "  ")
	if err == nil && p.member {
		err = writable.MarkSalvaged()
	}
	if err == nil {
		err = vfs.WriteFileSync(p.FS, path.Join(p.Dir, storage.SalvageJournal), data)
	}
	if err != nil {
		return err
	}
	return writable.Rewrite(slices.SortedFunc(maps.Values(p.states), func(a, b wal.State) int {
		return cmp.Compare(a.Group, b.Group)
	}))
}

// readJournal returns nil if no salvage was interrupted.
func (o *Options) readJournal() (j *journal, committed bool, err error) {
	name := path.Join(o.Dir, storage.SalvageJournal)
	data, err := vfs.ReadFile(o.FS, name, maxJournalBytes)
	if vfs.IsNotExist(err) {
		return nil, false, nil
	}
	j = new(journal)
	if err := cmp.Or(err, json.Unmarshal(data, j)); err != nil {
		return nil, false, fmt.Errorf("read %s: %w", name, err)
	}
	paths := slices.Concat(j.Aside, j.Install, j.Indexes, []string{j.Folder})
	outside := slices.ContainsFunc(paths, func(name string) bool { return !filepath.IsLocal(name) })
	if j.Version != journalVersion || outside {
		return nil, false, fmt.Errorf("%s is damaged, or another version has to complete this salvage", name)
	}
	newest, err := o.newestWAL()
	if err == nil && newest < j.NewestWAL {
		err = fmt.Errorf("%s lacks the write-ahead log of the interrupted salvage; check storage.wal_dir",
			o.logDir())
	}
	return j, newest > j.NewestWAL, err
}

// resume completes or discards an interrupted salvage. It returns the report of one that it has completed.
// The caller holds the lock of the directory.
func (o *Options) resume() (Report, error) {
	j, committed, err := o.readJournal()
	if err != nil {
		return Report{}, err
	} else if !committed {
		return Report{}, o.discard()
	}
	err = o.finish(j)
	return j.Report, err
}

// discard removes the folder of a salvage that was not committed, which has only copies.
func (o *Options) discard() error { return o.removeTree(o.folder()) }

// finish exchanges the files of a committed salvage. It can be repeated.
func (o *Options) finish(j *journal) error {
	for _, name := range j.Indexes {
		if err := o.FS.Remove(path.Join(o.logDir(), name)); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	if err := o.FS.SyncDir(o.logDir()); err != nil { // The process that committed may have ended before that.
		return err
	}
	if err := o.move(j.Aside, o.Dir, o.folder()); err != nil {
		return err
	}
	if err := o.move(j.Install, o.staged(o.Dir), o.Dir); err != nil {
		return err
	}
	if err := o.removeTree(o.staged(o.Dir)); err != nil {
		return err
	}
	j.Report.SetAside = path.Join(o.Dir, j.Folder)
	return errors.Join(o.FS.Rename(o.folder(), j.Report.SetAside), o.FS.SyncDir(o.Dir))
}

// move durably moves the files that have not arrived yet.
func (o *Options) move(names []string, from, to string) error {
	dirs := map[string]bool{}
	for _, name := range names {
		source, target := path.Join(from, name), path.Join(to, name)
		if !dirs[path.Dir(target)] {
			if err := vfs.MkdirAllSync(o.FS, path.Dir(target)); err != nil {
				return err
			}
		}
		dirs[path.Dir(source)], dirs[path.Dir(target)] = true, true
		_, err := o.FS.Stat(target)
		if vfs.IsNotExist(err) {
			err = o.FS.Rename(source, target)
		}
		if err != nil {
			return err
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		if err := o.FS.SyncDir(dir); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	return nil
}

func (o *Options) removeTree(dir string) error {
	if !o.exists(dir) {
		return nil
	}
	err := walkTree(o.FS, dir, func(name string, _ bool) error { return o.FS.Remove(name) })
	return errors.Join(err, o.FS.SyncDir(path.Dir(dir)))
}

// walkTree calls fn for all that is in a folder, and then for the folder.
func walkTree(fs vfs.FS, name string, fn func(name string, isDir bool) error) error {
	info, err := fs.Stat(name)
	var children []string
	if info.IsDir {
		children, err = fs.List(name)
	}
	for _, child := range children {
		if err == nil {
			err = walkTree(fs, path.Join(name, child), fn)
		}
	}
	if err != nil {
		return err
	}
	return fn(name, info.IsDir)
}
