package replicamanager

import (
	"errors"
	"maps"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/wal"
)

// imageOf returns an image with brokers 1 to 4, after some further commands.
func imageOf(t *testing.T, commands ...*metadatapb.Command) *image.Image {
	w := &world{T: t, image: image.New()}
	w.apply(&metadatapb.Command{Kind: &metadatapb.Command_FormCluster{
		FormCluster: &metadatapb.FormCluster{ClusterId: "cluster"},
	}})
	for id := int32(1); id <= 4; id++ {
		w.apply(register(id, byte(id)))
	}
	for _, command := range commands {
		w.apply(command)
	}
	return w.image
}

func TestViewNeverReturnsToAnOlderImage(t *testing.T) {
	a, b, c := topicOf("a", topic(1), 1), topicOf("b", topic(2), 1), topicOf("c", topic(3), 1)
	event := []image.Event{image.TopicCreated{}}
	var view clusterView
	for i, step := range []struct {
		change         metadata.ImageChanged
		adopted, whole bool
	}{
		{metadata.ImageChanged{Image: imageOf(t)}, false, false},
		{metadata.ImageChanged{Image: imageOf(t), CaughtUp: true}, true, true},
		{metadata.ImageChanged{Image: imageOf(t, a), Events: event}, true, false},
		{metadata.ImageChanged{Image: imageOf(t)}, false, false},
		{metadata.ImageChanged{Image: imageOf(t, a, b), Events: event}, true, true},
		{metadata.ImageChanged{Image: imageOf(t, a, b, c)}, true, true},
	} {
		adopted, whole := view.follow(step.change)
		if adopted != step.adopted || whole != step.whole || adopted != (view.image == step.change.Image) {
			t.Errorf("step %d: got adopted %t and whole %t, want %+v", i, adopted, whole, step)
		}
	}
}

func TestStatesOfAReplicaThatLeavesTheTable(t *testing.T) {
	for _, test := range []struct {
		from            hostedState
		keepLog         bool
		to              hostedState
		keeps, rebuilds bool
	}{
		{serving, false, deleting, false, false},
		{serving, true, handingOver, true, false},
		{pausing, false, deletingNext, false, true},
		{pausing, true, handingOver, true, false},
		{deleting, true, deleting, false, false},
	} {
		local := &hosted{replica: &partition.Replica{Topic: "a"}, state: test.from}
		actors := replicaActors{names: map[string]*hosted{childName("a", 0): local}}
		actors.dismiss(nil, local.replica, test.keepLog)
		if local.state != test.to || local.deletion().Yield != test.keeps || local.terminated() != test.rebuilds {
			t.Errorf("%+v: got %+v", test, local)
		}
		if local.terminated() {
			t.Errorf("%+v: the actor is rebuilt a second time", test)
		}
		if local.failed = true; !local.terminated() {
			t.Errorf("%+v: an actor that has failed is not rebuilt", test)
		}
	}
}

func TestLogIsDeletedWhenItsAdopterIsDropped(t *testing.T) {
	name := childName("a", 0)
	older := &hosted{replica: &partition.Replica{Topic: "a"}, state: handingOver}
	newer := &hosted{replica: &partition.Replica{Topic: "a"}}
	actors := replicaActors{names: map[string]*hosted{name: older}, stash: map[string]*hosted{}}
	if actors.start(nil, newer); actors.hosting(newer.replica) != newer || actors.names[name] != older {
		t.Fatal("the newer replica does not wait for the older one")
	}
	if actors.dismiss(nil, newer.replica, false) || older.state != deleting || len(actors.stash) > 0 {
		t.Errorf("got %+v and the waiting replicas %v, want a deletion and none", older, actors.stash)
	}
}

func TestAnnouncerCollectsAFullSyncUntilItsEnd(t *testing.T) {
	an := announcer{
		cluster: new(clusterView), fullSyncs: map[int32]map[wal.GroupID]struct{}{}, paths: map[int32]int32{},
	}
	about := func(id wal.GroupID) []leadershipChange { return []leadershipChange{{group: id}} }
	for _, received := range []announcement{{changes: about(5), last: true}, {changes: about(6), first: true}} {
		if listed := an.receive(2, 2, &received); listed != nil {
			t.Fatalf("got %v for %+v, want no complete list", listed, received)
		}
	}
	listed := an.receive(2, 2, &announcement{changes: about(7), last: true})
	if want := (map[wal.GroupID]struct{}{6: {}, 7: {}}); !maps.Equal(listed, want) {
		t.Errorf("got %v, want %v", listed, want)
	}
	an.receive(2, 2, &announcement{first: true})
	if listed := an.receive(2, 3, &announcement{last: true}); listed != nil {
		t.Errorf("got %v from a full sync that has changed its path, want no list", listed)
	}
}

func TestCheckAsksEachBrokerButThatOfTheNewDisk(t *testing.T) {
	current := imageOf(t, topicOf("a", topic(1), 1, 2, 3), topicOf("b", topic(2), 2, 3, 4), topicOf("c", topic(3), 1))
	held, _ := heldBy(current, 2)
	check := quorumCheck{partitions: held, request: metadata.CheckDiskReplacement{Broker: 2}}
	a, b := current.Topic("a").Partitions[0].Group, current.Topic("b").Partitions[0].Group
	want := map[int32][]wal.GroupID{1: {a}, 3: {a, b}, 4: {b}}
	if got := check.groupsByBroker(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPublishedPinsAreNotChanged(t *testing.T) {
	published := map[string]bool{"a-0": true}
	p := pins{Pins: datadir.Pins{Partitions: published}}
	if p.set(true, "a-0"); p.unsaved {
		t.Error("a pin that exists has to be saved")
	}
	if p.set(false, "a-0"); !p.unsaved || len(p.Partitions) > 0 || !published["a-0"] {
		t.Errorf("got %+v, and %v is published", p, published)
	}
}

func TestObstacleOfAMoveIsAProblemOnceItLasts(t *testing.T) {
	m := move{progress: new(mover.Progress), reason: image.ByHand, obstacle: errNoShard}
	if err := m.problem(); err != nil {
		t.Errorf("got %v at once", err)
	}
	if m.ticks = obstacleTicks; !errors.Is(m.problem(), errNoShard) {
		t.Errorf("got %v, want the obstacle", m.problem())
	}
}
