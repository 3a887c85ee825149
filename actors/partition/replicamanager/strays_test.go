package replicamanager

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestTheLogForgetsWhatWentWhileTheNodeWasDown: what it has of a group that nobody hosts would keep its
// oldest files for ever.
func TestTheLogForgetsWhatWentWhileTheNodeWasDown(t *testing.T) {
	w := newWorld(t)
	w.apply(topicOf("stays", topic(1), 1, 2))
	w.apply(topicOf("goes", topic(2), 1, 2))
	w.apply(topicOf("moves", topic(3), 2, 3))
	stays, goes, moves := w.partition(topic(1)).Group, w.partition(topic(2)).Group, w.partition(topic(3)).Group
	w.apply(remove(topic(2)))
	w.system.Stop(w.manager)
	kittest.Expect[kit.Terminated](t, w.broker, time.Second)
	w.home.Groups = []wal.GroupID{image.MetadataGroup, stays, goes, moves}
	w.options.Deleted = func(group wal.GroupID) bool { return group == goes }
	w.manager = w.broker.Spawn(t, "partitions", Spec(w.options))
	w.begin(false)
	if len(w.raft.removed) > 0 {
		t.Errorf("got groups %d forgotten, want none before it is known what is there", w.raft.removed)
	}
	w.begin(true)
	if want := []wal.GroupID{goes, moves}; !slices.Equal(w.raft.removed, want) {
		t.Errorf("got groups %d forgotten, want %d", w.raft.removed, want)
	}
}

func TestDirectoriesThatARemovalHasLeftGoWithTheNextSweep(t *testing.T) {
	w, disk, swept := newWorld(t), vfs.NewMem(), make(chan struct{}, 1)
	w.apply(topicOf("stays", topic(1), 1, 2))
	w.system.Stop(w.manager)
	kittest.Expect[kit.Terminated](t, w.broker, time.Second)
	w.partitions.FS, w.partitions.LogDir = disk, "/topics"
	w.partitions.Deleted = func(id [16]byte) bool { return id == topic(2) }
	w.options.FindKeptFolders = func() { swept <- struct{}{} }
	w.manager = w.broker.Spawn(t, "partitions", Spec(w.options))
	w.begin(true)
	for name, id := range map[string]image.TopicID{
		"gone-0": topic(2), "gone-1.1-future": topic(2), "gone-2.01-delete": topic(2), "unknown-0": topic(3),
	} {
		text := "version: 0\ntopic_id: " + id.String() + "\n"
		_ = disk.MkdirAll("/topics/" + name) // The write reports a failure.
		if err := vfs.WriteFileSync(disk, "/topics/"+name+"/partition.metadata", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	w.manager.Tell(sweepFolders{})
	if names, err := disk.List("/topics"); len(swept) != 1 || !slices.Equal(names, []string{"unknown-0"}) {
		t.Errorf("got %q, %v after %d sweeps, want only the unknown topic", names, err, len(swept))
	}
}

// TestOnlyWhatIsKnownToBeDeletedIsRemoved: an image that does not know a topic may be that of a node that has
// forgotten, and its files the last copy of the records.
func TestOnlyWhatIsKnownToBeDeletedIsRemoved(t *testing.T) {
	w := newWorld(t)
	w.apply(topicOf("stays", topic(1), 1, 2))
	disk, dir := vfs.NewMem(), "/data/topics"
	for name, id := range map[string]image.TopicID{"stays-0": topic(1), "deleted-0": topic(2), "unknown-0": topic(3)} {
		config := partitionlog.Config{TopicID: id}
		log, err := partitionlog.Open(disk, dir+"/"+name, config, nil, partitionlog.Boot)
		if err != nil {
			t.Fatal(err)
		}
		flush, err := log.Capture()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := flush(); err != nil {
			t.Fatal(err)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
	}
	w.system.Stop(w.manager)
	kittest.Expect[kit.Terminated](t, w.broker, time.Second)
	w.partitions.FS, w.partitions.LogDir = disk, dir
	w.partitions.Deleted = func(id [16]byte) bool { return id == topic(2) }
	w.manager = w.broker.Spawn(t, "partitions", Spec(w.options))
	w.begin(true)
	names, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(names) != 2 || names[0] != "stays-0" || !strings.HasPrefix(names[1], "unknown-0.") ||
		!strings.HasSuffix(names[1], "-stray") {
		t.Errorf("got %q, want the topic that is known, and the one that is not under another name", names)
	}
}
