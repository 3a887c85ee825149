package metadata

import (
	"path"
	"syscall"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestASnapshotThatACheckpointNamesIsNotReplaced has a node started with another version of the program, which
// writes the same image in other bytes, and stopped after its first snapshot: the checkpoint of that did not get
// into the WAL any more.
func TestASnapshotThatACheckpointNamesIsNotReplaced(t *testing.T) {
	fs := vfs.NewMem()
	config := machineConfig(t, fs)
	m := open(t, config, nil)
	if _, err := m.Apply(script(t, m, append(born(), newTopic("a"))...)); err != nil {
		t.Fatal(err)
	}

	// A field that comes last in place of first means the same.
	body := stored(t, m.image)[len(metadatapb.FrameSnapshot(nil)):]
	_, _, first := protowire.ConsumeField(body)
	other := metadatapb.FrameSnapshot(append(append([]byte(nil), body[first:]...), body[:first]...))
	named := checkpointOf(m.index, other)
	if err := vfs.MkdirAllSync(fs, config.Dir); err != nil {
		t.Fatal(err)
	}
	if err := vfs.WriteFileSync(fs, path.Join(config.Dir, named.name()), other); err != nil {
		t.Fatal(err)
	}

	m = open(t, config, named.encode())
	flush, err := m.Capture()
	if err != nil {
		t.Fatal(err)
	}
	state, err := flush()
	if err != nil {
		t.Fatal(err)
	}
	for _, checkpoint := range [][]byte{named.encode(), state} {
		if m, err := OpenMachine(machineConfig(t, fs.DurableClone()), checkpoint); err != nil || m.index != named.index {
			t.Errorf("after a crash: %v", err)
		}
	}
}

// TestASnapshotThatCannotBeOpenedNowIsNotReplaced: it may be such a one.
func TestASnapshotThatCannotBeOpenedNowIsNotReplaced(t *testing.T) {
	s := snapshots{fs: vfs.NewMem(), dir: "metadata"}
	written, err := s.write(7, image.New())
	if err != nil {
		t.Fatal(err)
	}
	s.fs = vfs.NewFaulty(s.fs, func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && path.Base(op.Name) == written.name() {
			return syscall.EMFILE
		}
		return nil
	})
	if _, err := s.write(7, image.New()); !vfs.IsNoSpace(err) {
		t.Errorf("got %v, want too many open files", err)
	}
}
