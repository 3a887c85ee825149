package replicamanager

import (
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// twoDisks is a node with two empty shards in memory.
type twoDisks struct {
	home, other *shard.Shard
	places      *shardPlaces
	failing     string // Writes fail if the name of their file begins with it.
}

func newTwoDisks(o *partOwner) *twoDisks {
	d, options := new(twoDisks), map[*shard.Shard]*partition.Options{}
	fs := vfs.NewFaulty(vfs.NewMem(), func(op vfs.Op) error {
		if d.failing != "" && op.Kind == vfs.OpWrite && strings.HasPrefix(op.Name, d.failing) {
			return syscall.EIO
		}
		return nil
	})
	open := func(site shard.Site, parent datadir.Parent) *shard.Shard {
		dir, err := parent.Open(fs, site.Path(), self)
		succeeds(o.t, err)
		o.t.Cleanup(func() { succeeds(o.t, dir.Close()) })
		s := &shard.Shard{
			Site: site, FS: fs, Dir: dir, WAL: o.sent.Address, Space: janitor.NewSpace(fs, site.Disk),
		}
		options[s] = &partition.Options{FS: fs, Shard: s, LogDir: s.Topics(), Log: zerolog.Nop()}
		return s
	}
	d.home = open(shard.Site{Disk: "/home"}, datadir.Parent{})
	layout, err := shard.NewLayout(d.home.Dir, []string{"/other"}, 1)
	succeeds(o.t, err)
	site := layout.Disks()[0]
	d.other = open(site, layout.Parent(site))
	shards, err := shard.NewSet(layout, d.home, []*shard.Shard{d.other})
	succeeds(o.t, err)
	d.places = &shardPlaces{context: o.index.context, cluster: o.cluster, index: o.index, shards: shards, options: options}
	return d
}

// addToHome puts the replica of a topic with one partition on the home shard.
func (d *twoDisks) addToHome(o *partOwner, name string) *partition.Replica {
	replica := o.addReplicas(name, d.places.on(d.home))[0]
	d.places.assign(replica.Group, replica.ID, d.home)
	return replica
}

func TestPlaceThatCannotBeSavedIsTriedAgain(t *testing.T) {
	o := newPartOwner(t)
	d, saved := newTwoDisks(o), false
	save := func(c *kit.Context) { saved = d.places.save(c) }
	d.places.assign(7, 1, d.other)
	d.failing = d.home.Disk
	o.do(save)
	o.do(save)
	o.clock.Advance(placeAgainAfter)
	if retries := len(only[placeAgain](o.received)); saved || retries != 1 {
		t.Fatalf("got saved %t and %d retries, want a failure and one retry", saved, retries)
	}
	d.failing = ""
	o.do(save)
	list, err := d.home.Dir.Shards()
	if !saved || err != nil || list[d.other.ID()].Replicas[7] != 1 {
		t.Errorf("got saved %t and the list %+v, %v, want group 7 on the other disk", saved, list, err)
	}
}

func TestReplicaMatchesOnlyOnTheListedShardAndKeepsItsPlace(t *testing.T) {
	o := newPartOwner(t, topicOf("a", topic(1), 1))
	d, p := newTwoDisks(o), o.partition("a")
	sp, replica := d.places, d.addToHome(o, "a")
	if !sp.matches(replica, p) {
		t.Error("the replica does not match on the listed shard")
	}
	if sp.assign(p.Group, replica.ID, d.other); sp.matches(replica, p) {
		t.Error("the replica matches although the list names another shard")
	}
	if sp.release(p.Group); sp.placeOf(p) != d.other {
		t.Error("a group that the node has loses its place")
	}
	o.index.table.Drop(o.index.table.Topic("a"))
	if sp.release(p.Group); sp.placeOf(p) != nil {
		t.Error("a group that is gone keeps its place")
	}
}

func TestMoveRequestsAndTheirPinsAreSavedOrTakenBack(t *testing.T) {
	o := newPartOwner(t)
	d := newTwoDisks(o)
	mr, restarted := &moveRequests{places: d.places}, &moveRequests{places: d.places}
	request := func(name string) (saved bool) {
		before := maps.Clone(mr.requested)
		mr.requested[name] = d.other.Disk
		o.do(func(c *kit.Context) { saved = mr.commit(c, before, []string{name}) })
		return saved
	}
	if o.do(mr.load); !request("a-0") {
		t.Fatal("the request is not saved")
	}
	if d.failing = d.home.Disk; request("b-0") {
		t.Fatal("a request counts as saved although the disk fails")
	}
	d.failing = ""
	o.do(restarted.load)
	for name, got := range map[string]*moveRequests{"in memory": mr, "on disk": restarted} {
		if !maps.Equal(got.requested, map[string]string{"a-0": d.other.Disk}) ||
			!maps.Equal(got.pins.Partitions, map[string]bool{"a-0": true}) {
			t.Errorf("%s: got %v and the pins %v, want only a-0", name, got.requested, got.pins.Partitions)
		}
	}
}

func TestRebalanceReleasesAllPinsButThoseOfRequestedMoves(t *testing.T) {
	mr := moveRequests{
		places: newTwoDisks(newPartOwner(t)).places, requested: map[string]string{"moving-0": "/other"},
		pins: pins{Pins: datadir.Pins{Partitions: map[string]bool{"moving-0": true, "arrived-0": true}}},
	}
	if mr.releasePins([]image.Event{image.PlacementAltered{}}); len(mr.pins.Partitions) != 2 {
		t.Errorf("got %+v after another change of the placement, want both pins", mr.pins)
	}
	mr.releasePins([]image.Event{image.PlacementAltered{Unpinned: true}})
	if !maps.Equal(mr.pins.Partitions, map[string]bool{"moving-0": true}) || !mr.pins.unsaved {
		t.Errorf("got %+v, want the pin of moving-0, yet to be saved", mr.pins)
	}
}

func TestCancelledMoveLeavesThePlanUnlessItIsBeingRecorded(t *testing.T) {
	for _, phase := range []movePhase{copying, recording} {
		o := newPartOwner(t, topicOf("a", topic(1), 1), topicOf("b", topic(2), 1))
		d := newTwoDisks(o)
		replica := d.addToHome(o, "a")
		d.addToHome(o, "b")
		pl := shardPlanner{
			cluster: o.cluster, index: o.index, places: d.places, table: mover.NewTable(d.places.shards, nil),
			requests: &moveRequests{requested: map[string]string{"a-0": d.other.Disk}},
			ticks:    new(int), overheads: map[string]int64{},
		}
		pl.planMoves(o.clock.Now())
		if len(pl.planned) != 1 || pl.planned[0].replica != replica || pl.planned[0].to != d.other {
			t.Fatalf("got %d moves, want that of a-0 to the other disk", len(pl.planned))
		}
		moves := slices.Clone(pl.planned)
		moves[0].phase = phase
		if ended := pl.planMoves(o.clock.Now()); len(ended) > 0 || !slices.Equal(pl.planned, moves) {
			t.Fatalf("phase %d: got %v, and %v ended, want the same move", phase, pl.planned, ended)
		}
		clear(pl.requests.requested)
		wantPlanned, wantEnded := []*move(nil), moves
		if phase == recording {
			wantPlanned, wantEnded = moves, nil
		}
		ended := pl.planMoves(o.clock.Now())
		if !slices.Equal(pl.planned, wantPlanned) || !slices.Equal(ended, wantEnded) {
			t.Errorf("phase %d: got %v, and %v ended, want %v and %v",
				phase, pl.planned, ended, wantPlanned, wantEnded)
		}
	}
}

func TestNewReplicaStartsOnTheRequestedDiskAndIsPinned(t *testing.T) {
	for _, disk := range []string{"/home", "/other"} {
		o := newPartOwner(t, topicOf("a", topic(1), 1))
		d, p := newTwoDisks(o), o.partition("a")
		requests := &moveRequests{
			preferred: map[string]string{"a-0": disk},
			pins:      pins{Pins: datadir.Pins{Partitions: map[string]bool{}}},
		}
		pl := shardPlanner{
			cluster: o.cluster, index: o.index, places: d.places, table: mover.NewTable(d.places.shards, nil),
			requests: requests, overheads: map[string]int64{},
		}
		s := pl.place(o.cluster.image.Topic("a"), p, p.Replicas[0])
		if s.Disk != disk || d.places.placeOf(p) != s || !requests.pins.Partitions["a-0"] {
			t.Errorf("got %s and the pins %v, want a-0 listed and pinned on %s", s.Disk, requests.pins, disk)
		}
	}
}

// newLeftovers returns a part without leftovers. Its planner only holds the table.
func newLeftovers(o *partOwner, d *twoDisks) *leftovers {
	return &leftovers{
		context: o.index.context, cluster: o.cluster, index: o.index, places: d.places, actors: o.actors,
		planner: &shardPlanner{table: mover.NewTable(d.places.shards, nil)}, ticks: new(int),
		workers: map[string]*worker{},
	}
}

func TestLeftoverStaysUntilTheReplicaOfThisNodeIsWhole(t *testing.T) {
	o := newPartOwner(t, topicOf("opening", topic(1), 1, 2), topicOf("expected", topic(2), 1, 2),
		topicOf("elsewhere", topic(3), 2, 3))
	d := newTwoDisks(o)
	d.addToHome(o, "opening")
	lo := newLeftovers(o, d)
	for _, test := range []struct {
		name  string
		topic image.TopicID
		goes  bool
	}{
		{"opening-0", topic(1), false},
		{"expected-0", topic(2), false},
		{"elsewhere-0", topic(3), true},
		{"deleted-0", topic(4), true},
	} {
		l := &mover.Leftover{Shard: d.other, Name: test.name, TopicID: test.topic}
		if got := lo.mayRemove(l); got != test.goes {
			t.Errorf("%s: got removable %t, want %t", test.name, got, test.goes)
		}
	}
}

func TestFewLeftoversAreRemovedAtOnceAndOneOfEachName(t *testing.T) {
	o := newPartOwner(t)
	d := newTwoDisks(o)
	lo := newLeftovers(o, d)
	lo.add(mover.Leftover{Shard: d.home, Name: "a-0", Groups: []wal.GroupID{10}})
	for i, name := range []string{"a-0", "b-0", "c-0"} {
		lo.add(mover.Leftover{Shard: d.other, Name: name, Groups: []wal.GroupID{wal.GroupID(11 + i)}})
	}
	o.do(lo.removeDue)
	o.do(lo.removeDue)
	var removed []wal.GroupID
	for _, m := range only[walactor.Append](o.sent.All()) {
		if m.Update.Remove {
			removed = append(removed, m.Update.Group)
		}
	}
	if want := []wal.GroupID{10, 12}; !slices.Equal(removed, want) || len(lo.workers) != maxRemovals {
		t.Errorf("got the tombstones %v and %d movers, want both for %v", removed, len(lo.workers), want)
	}
}

func TestStrayGoesOnlyIfItsTopicIsDeletedOrItsGroupIsForgotten(t *testing.T) {
	o := newPartOwner(t, topicOf("mine", topic(1), 1, 2), topicOf("moved", topic(2), 2, 3))
	d := newTwoDisks(o)
	d.places.on(d.home).Deleted = func(id [16]byte) bool { return id == topic(3) }
	for name, id := range map[string]image.TopicID{
		"mine-0": topic(1), "moved-0": topic(2), "deleted-0": topic(3), "unknown-0": topic(4),
	} {
		dir, text := d.home.Topics()+"/"+name, "version: 0\ntopic_id: "+id.String()+"\n"
		succeeds(t, d.home.FS.MkdirAll(dir))
		succeeds(t, vfs.WriteFileSync(d.home.FS, dir+"/partition.metadata", []byte(text)))
	}
	st := strays{
		cluster: o.cluster, index: o.index, places: d.places, actors: o.actors, leftovers: newLeftovers(o, d),
		cleared: true, forgetting: map[wal.GroupID]stray{},
	}
	expect := func(want ...string) {
		t.Helper()
		if got, err := d.home.FS.List(d.home.Topics()); !slices.Equal(got, want) {
			t.Fatalf("got %q, %v, want %q", got, err, want)
		}
	}
	for _, failure := range []error{syscall.EIO, nil} {
		o.do(func(c *kit.Context) { st.sweep(c, nil) })
		expect("mine-0", "moved-0", "unknown-0")
		stop := kittest.Expect[raftactor.Stop](t, o.sent, time.Second)
		if stop.Group != o.partition("moved").Group || !stop.Remove {
			t.Fatalf("got %+v, want the removal of the group of moved-0", stop)
		}
		o.sent.ExpectNone(t)
		o.do(func(c *kit.Context) { st.onForgotten(c, raftactor.Stopped{Group: stop.Group, Err: failure}) })
	}
	expect("mine-0", "unknown-0")
}
