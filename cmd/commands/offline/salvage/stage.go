package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func (o *Options) folder() string { return path.Join(o.Dir, path.Dir(storage.SalvageJournal)) }

// relative returns the path of a file within the data directory.
func (o *Options) relative(name string) string {
	within, _ := filepath.Rel(o.Dir, name) // The name was made from Dir.
	return within
}

// staged returns where the replacement of a file or folder waits.
func (o *Options) staged(name string) string { return path.Join(o.folder(), "new", o.relative(name)) }

// exists is also true for a file that cannot be examined.
func (o *Options) exists(name string) bool {
	_, err := o.FS.Stat(name)
	return !vfs.IsNotExist(err)
}

// walCopies returns the sizes of the WAL files that are copied aside, by path. They cannot be moved, since
// their other batches are still served. If the file of lost batches is not known, it has no valid index.
func (p *plan) walCopies() map[string]int64 {
	sizes, unplaced := map[string]int64{}, false
	add := func(name string) {
		if info, err := p.view.Stat(name); err == nil {
			sizes[name] = info.Size
		}
	}
	dir := path.Clean(p.logDir())
	for _, f := range p.report.Findings {
		if unplaced = unplaced || f.Effect == Lost && path.Clean(f.File) == dir; path.Dir(f.File) == dir {
			add(f.File)
		}
	}
	if !unplaced {
		return sizes
	}
	sequences, _ := walFiles(p.view, dir) // The plan has listed them before.
	for _, sequence := range sequences {
		if index, damaged := sharedlog.CheckIndex(p.view, dir, sequence); damaged || !p.exists(index) {
			add(wal.FilePath(dir, sequence))
		}
	}
	return sizes
}

// walBytes bounds the size of the new WAL file.
func (p *plan) walBytes() int64 {
	const fileBytes, groupBytes, entryBytes = 64 << 10, 2 << 10, 64
	size := int64(fileBytes)
	for _, state := range p.states {
		size += int64(groupBytes + len(state.Checkpoint.Machine))
		for _, e := range state.Entries {
			size += int64(entryBytes + len(e.Data))
		}
	}
	return size
}

func (p *plan) neededBytes() int64 {
	const journalBytes, findingBytes = 64 << 10, 1 << 10
	snapshot, _ := metadatapb.EncodeSnapshot(p.image.Snapshot()) // Writing it reports the error.
	size := int64(journalBytes+findingBytes*len(p.report.Findings)+2*len(snapshot)) + p.walBytes()
	for _, bytes := range p.walCopies() {
		size += bytes
	}
	for _, r := range p.rewritten {
		size += r.log.Bytes()
	}
	return size
}

func (p *plan) checkSpace() error {
	for i, need := range []int64{p.report.NeededBytes, p.walBytes()} {
		dir := []string{p.Dir, p.logDir()}[i]
		space, err := p.FS.Free(dir)
		if err != nil {
			return err
		}
		if space.Free < need {
			return fmt.Errorf("nothing was changed: the salvage needs %d MiB of free space in %s, which has %d MiB; "+
				"enlarge the volume, or move the directory to a larger one", need>>20+1, dir, space.Free>>20)
		}
	}
	return nil
}

// stage writes the new files, and returns the journal that puts them in place.
func (p *plan) stage(ctx context.Context) (*journal, error) {
	if err := vfs.MkdirAllSync(p.FS, p.staged(p.Dir)); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(p.walCopies())) {
		if err := copyReadable(ctx, p.FS, name, path.Join(p.folder(), "wal", path.Base(name))); err != nil {
			return nil, err
		}
	}
	for _, r := range p.rewritten {
		if err := p.stageReplica(ctx, r); err != nil {
			return nil, fmt.Errorf("%s: %w", nameOf(r.Origin), err)
		}
	}
	if p == p.home() {
		if err := p.stageMetadata(); err != nil {
			return nil, err
		}
	}
	return p.newJournal()
}

func (p *plan) stageReplica(ctx context.Context, r *replica) error {
	dir := p.dirOf(r.Origin)
	log, obsolete, err := r.log.Write(ctx, p.FS, p.staged(dir))
	if err != nil {
		return err
	}
	for _, name := range obsolete {
		p.aside = append(p.aside, path.Join(dir, name))
	}
	state := p.states[r.found.Group]
	if r.alone {
		state, err = group.SalvagedAlone(r.found, uint64(r.id), max(r.firstTerm, uint64(r.log.MaxEpoch)))
	}
	for _, command := range r.remnant.Commands {
		state.Hard.Commit++
		state.Entries = append(state.Entries, wal.Entry{
			Term: state.Hard.Term, Index: state.Hard.Commit, Data: command,
		})
	}
	if state.Checkpoint.Machine = r.remnant.Checkpoint(log); r.alone && p.member {
		state = group.Rewritten(r.found, state)
	}
	p.states[r.found.Group] = state
	return errors.Join(err, r.log.Settle(p.FS))
}

// copyReadable copies a file durably, with zeros for the pages that cannot be read.
func copyReadable(ctx context.Context, fs vfs.FS, from, to string) error {
	const pageBytes = 4096
	source, err := fs.Open(from)
	if vfs.IsNoSpace(err) {
		return err
	} else if err != nil {
		return nil // Nothing of it can be read.
	}
	defer source.Close()
	size, err := source.Size()
	if err := errors.Join(err, vfs.MkdirAllSync(fs, path.Dir(to))); err != nil {
		return err
	}
	target, err := fs.Create(to)
	if err != nil {
		return err
	}
	buffer := make([]byte, 256*pageBytes)
	for at := int64(0); at < size && err == nil; at += int64(len(buffer)) {
		buffer = buffer[:min(int64(len(buffer)), size-at)]
		n, _ := source.ReadAt(buffer, at)
		for clear(buffer[n:]); n < len(buffer); n += pageBytes {
			_, _ = source.ReadAt(buffer[n:min(n+pageBytes, len(buffer))], at+int64(n))
		}
		_, err = target.WriteAt(buffer, at)
		err = cmp.Or(err, ctx.Err())
	}
	return errors.Join(err, target.Sync(), target.Close(), fs.SyncDir(path.Dir(to)))
}
