package partitionlog

import (
	"cmp"
	"fmt"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// maxMetadataBytes is the largest partition.metadata that is read.
const maxMetadataBytes = 4096

// ensureMetadata makes the directory and its partition.metadata, or checks that they belong to the topic. The
// file is not synced before the first checkpoint: until then one that a crash has torn or lost is written
// again. From then on it must not get lost, or a later topic of the same name would take the directory for
// its own.
func (f *files) ensureMetadata(topicID [16]byte, checkpointed bool) error {
	text, err := vfs.ReadFile(f.fs, f.path(format.NameMetadata), maxMetadataBytes)
	if err == nil && !(checkpointed && differsInOneByte(text, f.metadata)) {
		if found, parseErr := format.ParseMetadata(text); parseErr == nil {
			if found == topicID {
				if checkpointed {
					f.metadata = nil
				}
				return nil
			}
			return foreign("directory %s belongs to another topic: its id is %s, want %s; move it away to go on",
				f.dir, format.TopicIDText(found), format.TopicIDText(topicID))
		}
	} else if err != nil && !vfs.IsNotExist(err) && !(checkpointed && isLost(err)) {
		return err
	}
	if err := f.fs.MkdirAll(f.dir); err != nil {
		return err
	}
	return f.replace(format.NameMetadata, f.metadata, false)
}

// differsInOneByte tells a damaged partition.metadata from that of another topic, whose id is random.
func differsInOneByte(got, want []byte) bool {
	different := 0
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			different++
		}
	}
	return different == 1
}

// settleMetadata makes the content of partition.metadata durable. Nothing can happen to the file meanwhile,
// since the same bytes are written to it once more.
func (f *files) settleMetadata() error {
	if f.metadata == nil {
		return nil
	}
	err := f.fill(f.fs.OpenReadWrite, f.path(format.NameMetadata), f.metadata, true)
	if vfs.IsNotExist(err) {
		err = f.replace(format.NameMetadata, f.metadata, true)
	}
	if err == nil {
		f.metadata = nil
	}
	return err
}

// replace writes a whole file so that a reader, or a crash of the process, finds the old one or the new one.
// With sync set the content is durable when it returns; the name is after the next syncNames.
//
// The directory may have been deleted meanwhile, and created again for another topic of the same name. A late
// flush of the old one must not write there: neither under its final name nor under its temporary one.
func (f *files) replace(name string, data []byte, sync bool) error {
	temporary, err := f.stage(name, data, sync)
	if err != nil {
		return err
	}
	err = f.unlessSuperseded(func() error { return f.fs.Rename(temporary, f.path(name)) })
	if err != nil {
		return err
	}
	f.named.Add(1)
	return nil
}

// create writes a file to which nothing refers yet, whose name nothing has. So it needs no other name until
// it is complete: Open removes what a crash leaves of it. The content is durable when it returns; the name is
// after the next syncNames.
func (f *files) create(name string, data []byte) error {
	defer f.named.Add(1)
	return f.writeNew(f.path(name), data, true)
}

// remove removes a file, which need not exist.
func (f *files) remove(name string) error {
	if err := f.fs.Remove(f.path(name)); !vfs.IsNotExist(err) {
		return err
	}
	return nil
}

// createUnlinked returns a file without a name, whose space is freed however the process ends. After an error
// the caller still closes a file that is not nil.
func (f *files) createUnlinked(name string) (file vfs.File, err error) {
	err = f.whileOwner(func() (err error) {
		if file, err = f.fs.Create(f.path(name + format.SuffixTemp)); err != nil {
			return err
		}
		return f.fs.Remove(f.path(name + format.SuffixTemp))
	})
	return file, err
}

// stage writes a file that a rename is to give its name, and returns the name that it has till then.
func (f *files) stage(name string, data []byte, sync bool) (temporary string, err error) {
	temporary = f.path(name + format.SuffixTemp)
	return temporary, f.writeNew(temporary, data, sync)
}

// writeNew writes a new file, or leaves none.
func (f *files) writeNew(path string, data []byte, sync bool) error {
	if err := f.ensureDirectory(); err != nil {
		return err
	}
	err := f.fill(f.fs.Create, path, data, sync)
	if err != nil {
		// A full disk needs the space; what stays is written over or removed by Open.
		_ = f.unlessSuperseded(func() error { return f.fs.Remove(path) })
	}
	return err
}

// fill opens a file, unless the directory has another owner by now, and writes the content.
func (f *files) fill(open func(string) (vfs.File, error), path string, data []byte, sync bool) error {
	var file vfs.File
	err := f.unlessSuperseded(func() (err error) {
		file, err = open(path)
		return err
	})
	if err != nil {
		return err
	}
	if err := writeAndClose(file, data, sync); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// writeAndClose writes the content of a new file, and returns the first error.
func writeAndClose(file vfs.File, data []byte, sync bool) error {
	_, err := file.WriteAt(data, 0)
	if err == nil && sync {
		err = file.Sync()
	}
	return cmp.Or(err, file.Close())
}
