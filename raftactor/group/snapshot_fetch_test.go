package group

import (
	"errors"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const second = time.Second // how long probes wait at most

// idle is a machine that does nothing.
type idle struct{ applier.Machine }

func (idle) Apply(entries []applier.Entry) ([]any, error) { return make([]any, len(entries)), nil }
func (idle) Have() ([]byte, error)                        { return []byte("nothing"), nil }
func (idle) Close()                                       {}

// stream is another replica's state, which the test ends.
type stream struct{ ended func(error) }

func (stream) More()  {}
func (stream) Close() {}

// fetching is a follower whose leader, replica 1, has dropped what it misses.
type fetching struct {
	*kittest.Seeded
	t       *testing.T
	host    *kittest.Probe
	log     *kittest.Probe // the write-ahead log
	links   *kittest.Probe
	group   kit.Address
	streams []stream
}

func newFetching(t *testing.T, changes ...func(*Config)) *fetching {
	f := &fetching{Seeded: kittest.NewSeeded(t, 1), t: t}
	f.log, f.links = kittest.NewProbe(f.System, "wal"), kittest.NewProbe(f.System, "links")
	others := kittest.NewProbe(f.System, "others")
	f.host = kittest.NewProbe(f.System, "raft")
	config := Config{
		CoreConfig: CoreConfig{
			Group: 7, Replica: 2, Incarnation: 1,
			NodeOf: func(replica uint64) int32 { return int32(replica) }, Alive: func(int32) bool { return true },
		},
		Name: "g", Events: others.Address, WAL: f.log.Address,
		Janitor: others.Address, Links: f.links.Address, Clock: new(Clock), Status: new(Status),
		Open: func([]byte, bool) (applier.Machine, error) { return idle{}, nil },
		Admission: kit.AddressFor("line", func(m any) {
			if enter, is := m.(catchup.Enter); is {
				enter.Who.Tell(catchup.Admitted{})
			}
		}),
		Pull: func(_ int32, _ wal.GroupID, _ []byte, _ func([]byte), ended func(error)) applier.Stream {
			f.streams = append(f.streams, stream{ended})
			return f.streams[len(f.streams)-1]
		},
	}
	for _, change := range changes {
		change(&config)
	}
	f.group = f.host.Spawn(t, "group-g", Spec(config))
	load := kittest.Expect[walactor.Load](t, f.log, second)
	conf, err := marshalConf(&raftpb.ConfState{Voters: []uint64{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	load.ReplyTo.Tell(walactor.Loaded{Group: 7, Token: load.Token, Found: true, State: wal.State{
		Group: 7, Hard: wal.HardState{Term: 1, Commit: 5}, ConfState: conf,
		Checkpoint: wal.Checkpoint{Index: 5, Term: 1, ConfState: conf},
		Entries:    []wal.Entry{{Term: 1, Index: 6, Data: []byte("not committed")}},
	}})
	f.Run()
	return f
}

// offer is the leader's offer of a state.
func (f *fetching) offer() {
	f.group.Tell(Step{Messages: []*raftpb.Message{{
		Type: raftpb.MsgSnap.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(1)),
		Snapshot: &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(50)), Term: new(uint64(1)),
			ConfState: raftpb.EnsureConfState(&raftpb.ConfState{Voters: []uint64{1, 2, 3}}),
		}},
	}}})
	f.Run()
}

func TestFailedSnapshotTransferIsRepeatedAtTheNextOffer(t *testing.T) {
	f := newFetching(t)
	f.offer()
	f.offer()
	if len(f.streams) != 1 {
		t.Fatalf("got %d transfers, want one at a time", len(f.streams))
	}
	f.streams[0].ended(errors.New("the leader is gone"))
	f.Run()
	f.offer()
	if len(f.streams) != 2 {
		t.Errorf("got %d transfers, want a second one", len(f.streams))
	}
}

// TestALeaderHearsThatAFetchCannotBegin: until then it takes it that the replica is at it, and sends nothing.
func TestALeaderHearsThatAFetchCannotBegin(t *testing.T) {
	f := newFetching(t, func(c *Config) { c.Pull = nil })
	f.offer()
	for _, m := range f.links.All() {
		for _, one := range m.(Send).Messages {
			if one.GetType() == raftpb.MsgSnapStatus && one.GetReject() && one.GetTo() == 1 {
				return
			}
		}
	}
	t.Fatal("the leader has not been told")
}

// TestAMachineDoesNotHearOfACheckpointOfHalfAFirstState: an initial voter of another group, which begins with nothing,
// would find what looks like a log whose write-ahead log is lost.
func TestAMachineDoesNotHearOfACheckpointOfHalfAFirstState(t *testing.T) {
	var told []string
	f := newFetching(t, func(c *Config) {
		c.Open = func([]byte, bool) (applier.Machine, error) { return listener{told: &told}, nil }
	})
	f.group.Tell(janitor.Checkpointed{Group: 7, Machine: []byte("half")})
	f.group.Tell(janitor.Checkpointed{Group: 7, Index: 5, Machine: []byte("whole")})
	f.Run()
	if !slices.Equal(told, []string{"whole"}) {
		t.Errorf("got checkpoints %v told, want that of a whole state", told)
	}
}

// listener hears of checkpoints.
type listener struct {
	idle
	told *[]string
}

func (l listener) Checkpointed(state []byte) { *l.told = append(*l.told, string(state)) }
