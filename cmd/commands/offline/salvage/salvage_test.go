package salvage

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// filled returns a stopped node with two topics. Offsets 0 to 19 are in segment files, 20 to 39 in the shared
// log, and 40 to 49 in entries.
func filled(walDir string) *testNode {
	n := on(vfs.NewMem(), walDir).form("a", "b")
	for i := range 25 {
		n.stopped.Shared.SetBacklogged(i < 10)
		n.produce("a", 1)
		if n.produce("b", 1); i == 9 || i == 19 {
			n.checkpoint()
		}
	}
	check(n.stopped.Shared.Store().WriteIndexes())
	n.stop()
	return n
}

func TestOnlyTheDamagedBatchIsLost(t *testing.T) {
	original := filled("/fast")
	for offset := 0; offset < 50; offset += 2 {
		for _, zeroed := range []int{1, 68} {
			n := on(original.disk.DurableClone(), "/fast")
			n.spoil(fmt.Sprintf("<a%d>", offset), zeroed)
			damaged := n.files()
			report := n.salvage(t)
			expect(t, "skips ahead", n.replicas["a"].View().End() > 50, fmt.Sprint(offset == 48 && zeroed > 1))
			next := batch.Build(batch.Options{Producer: &batch.Producer{ID: 7, Sequence: 50}}, record(""))
			must(n.replicas["a"].Log().Producers().Check(next))
			expect(t, "lost of a", n.lost(t, report, "a", 50), fmt.Sprint([]int{offset, offset + 1}))
			expect(t, "lost of b", n.lost(t, report, "b", 50), "[]")
			for _, f := range report.Findings {
				kept := strings.NewReplacer("/data", report.SetAside, "/fast", report.SetAside+"/wal").Replace(f.File)
				if n.files()[kept] != damaged[f.File] {
					t.Errorf("%s is not kept as %s", f.File, kept)
				}
			}
		}
	}
}

func TestAFlippedBitInARecentBatchIsNamedAndCostsNothing(t *testing.T) {
	n := on(filled("").disk.DurableClone(), "")
	n.spoil("<a44>", 0)
	report := n.salvage(t)
	expect(t, "named", strings.Contains(fmt.Sprint(report.Findings), "harmless: a-0, offsets 44 to 45"), "true")
	expect(t, "lost", n.lost(t, report, "a", 50), "[]")
}

func TestAnyFileMayBeDamaged(t *testing.T) {
	original := filled("")
	for name, content := range on(original.disk.DurableClone(), "").files() {
		middle := len(strings.TrimRight(content, "\x00")) / 2
		for fault, apply := range map[string]func(n *testNode){
			"flipped": func(n *testNode) { _ = n.disk.FlipBit(name, int64(middle), 1) },
			"head":    func(n *testNode) { n.zero(name, 0, min(len(content), 4096)) },
			"zeroed":  func(n *testNode) { n.zero(name, middle, min(len(content), middle+4096)) },
			"cut":     func(n *testNode) { check(must(n.disk.OpenReadWrite(name)).Truncate(int64(middle))) },
			"removed": func(n *testNode) { check(n.disk.Remove(name)) },
		} {
			t.Run(fault+name, func(t *testing.T) {
				n := on(original.disk.DurableClone(), "")
				apply(n)
				report := n.salvage(t)
				lost := len(n.lost(t, report, "a", 50)) + len(n.lost(t, report, "b", 50))
				hit := strings.Count(content, "> ")
				if most := map[string]int{"flipped": 2, "head": 8, "zeroed": 8}[fault]; lost > min(hit, cmp.Or(most, hit)) {
					t.Errorf("%d records are lost: %v", lost, report.Findings)
				}
			})
		}
	}
}

func TestAMissingFolderCostsItsFiles(t *testing.T) {
	n := filled("")
	check(n.removeTree("/data/topics/a-0"))
	expect(t, "lost", len(n.lost(t, n.salvage(t), "a", 50)), "20")
}

func TestAnUnreadableSectorCostsItsBatch(t *testing.T) {
	n := filled("")
	unreadable := n.Options
	unreadable.FS = vfs.NewFaulty(n.disk, func(op vfs.Op) error {
		if op.Kind == vfs.OpRead && op.Name == fmt.Sprintf("/data/topics/a-0/%020d.log", 0) && op.Offset < 512 {
			return syscall.EIO
		}
		return nil
	})
	report := must(Salvage(t.Context(), unreadable))
	n.start()
	expect(t, "lost", n.lost(t, report, "a", 50), "[0 1]")
}

func TestPowerMayFailAtAnyWrite(t *testing.T) {
	n := filled("")
	n.spoil("<a2>", 0)
	n.spoil("<a44>", 1)
	var clones []*vfs.Mem
	random := rand.New(rand.NewPCG(1, 2))
	n.FS = vfs.NewFaulty(n.disk, func(op vfs.Op) error {
		if op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir || op.Kind == vfs.OpRename {
			clones = append(clones, n.disk.CrashClone(random))
		}
		return nil
	})
	report := must(Salvage(t.Context(), n.Options))
	for _, disk := range clones {
		after := on(disk, "")
		if stopped, err := storage.OpenStopped(after.storage(disk)); err == nil {
			check(stopped.Close())
		} else {
			expect(t, err.Error(), strings.Contains(err.Error(), "chronik-server storage salvage"), "true")
			expect(t, "needs a salvage", must(Verify(t.Context(), after.Options)).NeedsSalvage, "true")
			must(Salvage(t.Context(), after.Options))
		}
		after.start()
		expect(t, "lost", after.lost(t, report, "a", 50), "[2 3 44 45]")
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	n := filled("")
	expect(t, "findings", n.salvage(t).Findings, "[]")
	refused := func(run func(context.Context, Options) (Report, error), want string) {
		t.Helper()
		before := n.files()
		_, err := run(t.Context(), n.Options)
		if err == nil || !strings.Contains(err.Error(), want) || !maps.Equal(before, n.files()) {
			t.Errorf("got %v, want %q and no change", err, want)
		}
	}
	refused(Verify, "in use")
	refused(Salvage, "in use")
	n.stop()
	n.spoil("<a2>", 0)
	n.Confirm = func(Report) error { return errors.New("declined") }
	refused(Salvage, "declined")
	space := must(n.disk.Free("/"))
	n.disk.SetCapacity(space.Total - space.Free + 16<<10)
	refused(Salvage, "free space")
	n.GiveUp = []string{"a"}
	refused(Salvage, "no partition")
}

// transact appends the steps of a script: a producer's digit, and then a label, or + or - for its marker. The
// marker of step i contains the text markerMark(i).
func (n *testNode) transact(script string) {
	for i, step := range strings.Fields(script) {
		o, r := batch.Options{Producer: &batch.Producer{ID: int64(step[0] - '0')}, Transactional: true}, record(step)
		if o.Control = step[1] == '+' || step[1] == '-'; o.Control {
			o.Producer.Sequence = batch.NoSequence
			r = batch.Marker(step[1] == '+', int32(binary.BigEndian.Uint32([]byte(markerMark(i)))), 1)
		}
		n.append("a", o, r)
	}
}

func markerMark(step int) string { return fmt.Sprintf("mrk%d", step) }

func TestLostMarkers(t *testing.T) {
	for _, c := range []struct {
		script, mark string
		zeroed       int
		known, tail  string // what is read if the marker was checkpointed, and if not
	}{
		{"1a 1- 1b 1+", markerMark(1), 73, "map[2:1b]", "map[2:1b]"},
		{"1a 1+ 1b 1-", markerMark(1), 73, "map[0:1a]", "map[]"},
		{"1a 1+ 1b 1-", markerMark(1), 0, "map[0:1a]", "map[0:1a]"},
		{"1a 1+", markerMark(1), 73, "map[0:1a]", "map[]"},
		{"1a 2b 2- 1+ 2c 2+", markerMark(2), 73, "map[0:1a 4:2c]", "map[4:2c]"},
		{"1a 1b 1c 1+", "<1b>", 1, "map[0:1a 2:1c]", "map[0:1a 2:1c]"},
		{"1a 1b 1-", "<1a>", 1, "map[]", "map[]"},
	} {
		for place, want := range []string{c.known, c.known, c.tail} {
			n := newNode(place == 0, "a")
			if n.transact(c.script); place < 2 {
				n.checkpoint()
			}
			n.stop()
			n.spoil(c.mark, c.zeroed)
			n.salvage(t)
			view := n.replicas["a"].View()
			expect(t, fmt.Sprint(c, place), []any{n.read("a"), view.End() - view.LastStable()}, "["+want+" 0]")
		}
	}
}

func TestATransactionThatItsCoordinatorHasLostIsAborted(t *testing.T) {
	n := newNode(false, "a", image.TransactionsTopic)
	for producer := range int64(2) {
		value := kmsg.TxnMetadataValue{ProducerID: producer, State: kmsg.TransactionStateOngoing,
			Topics: []kmsg.TxnMetadataValueTopic{{Topic: "a", Partitions: []int32{0}}}}
		n.append(image.TransactionsTopic, batch.Options{},
			batch.Record{Key: fmt.Append(nil, "transaction", producer), Value: value.AppendTo(nil)})
	}
	n.transact("0a 1b")
	n.stop()
	n.spoil("transaction0", 1)
	n.salvage(t)
	n.transact("1+")
	expect(t, "committed", n.read("a"), "map[1:1b]")
}

func TestTopicsSurviveTheirMetadata(t *testing.T) {
	n := filled("")
	check(n.removeTree("/data/metadata"))
	report := n.salvage(t)
	expect(t, "lost", append(n.lost(t, report, "a", 50), n.lost(t, report, "b", 50)...), "[]")
	expect(t, "new producer ids", n.current.Image().NextProducerID() > 7, "true")

	n = newNode(true, "a", "b")
	n.append("a", batch.Options{}, record("a0"))
	n.append("b", batch.Options{}, record("b0"), record("b1"))
	n.checkpoint() // Without producers and shared ranges, it names no folder.
	n.produce("a", 1)
	n.stop()
	check(n.removeTree("/data/metadata"))
	report = n.salvage(t)
	expect(t, "lost", append(n.lost(t, report, "a", 3), n.lost(t, report, "b", 2)...), "[]")
}

func TestLostSchemasLeaveAGapBeforeNewIDs(t *testing.T) {
	for damaged, want := range map[string]string{image.SchemasTopic: "100007", "a": "0"} {
		n := newNode(true, "a", image.SchemasTopic)
		n.produce(damaged, 3)
		n.checkpoint()
		n.stop()
		n.spoil("<"+damaged+"2>", 4)
		expect(t, "lost", n.lost(t, n.salvage(t), damaged, 6), "[2 3]")
		floor, _ := idgaps.Parse(n.current.Image().DefaultConfigs()[kafkaconfig.RegistryIDGaps]).Floor(7)
		expect(t, "floor", floor, want)
	}
}

func TestALostCreationMovesNoRecordsToAnotherTopic(t *testing.T) {
	for lost, want := range map[string]string{"a": "salvaged-2", "b": "salvaged-3", "c": "salvaged-4"} {
		n := newNode(false, "a", "b", "c")
		for topic := range n.replicas {
			n.append(topic, batch.Options{}, record(topic))
		}
		n.stop()
		n.spoil(fmt.Sprintf("id of %10s", lost), 4)
		n.salvage(t)
		for _, topic := range []string{"a", "b", "c"} {
			expect(t, topic, n.read(strings.Replace(topic, lost, want, 1)), "map[0:"+topic+"]")
		}
	}
}

func TestAMemberLeavesItsRecordsToTheCluster(t *testing.T) {
	n := on(vfs.NewMem(), "")
	n.voters, n.inFiles = append(n.voters, 2<<32|1, 3<<32|1), true
	n.form("a").produce("a", 3)
	n.checkpoint()
	n.produce("a", 3)
	n.stop()
	n.spoil("<a2>", 0)
	n.spoil("<a8>", 1)
	report := n.salvage(t)
	_, err := n.replicas["a"].View().Read(2, 1, true)
	state := n.load(2)
	if report.Has(Lost) || err == nil || len(state.Entries) != 4 || state.Hard.Term <= 2 || state.Hard.Vote == 0 {
		t.Errorf("got %v, %v and %+v, want no filler, and a replica that abstains", report, err, state.Hard)
	}
	n.stop()
	n.GiveUp = []string{"a-0"}
	report = n.salvage(t)
	_, err = n.replicas["a"].View().Read(2, 1, true)
	doubts := n.stopped.Shared.Doubts()
	if err == nil || len(doubts) != 1 {
		t.Fatalf("got %v and %v, want the filler to wait for the cluster", err, doubts)
	}
	check(n.stopped.Shared.ConfirmLoss(doubts[0]))
	n.stop()
	n.start()
	expect(t, "lost", n.lost(t, report, "a", 8), "[2 3]")
}

func TestErasedRecordsAreNoDamage(t *testing.T) {
	n := filled("")
	n.start()
	check(n.replicas["a"].Log().AdvanceStart(3))
	for len(n.stopped.Shared.DeadBytes()) > 0 {
		_, _, err := n.stopped.Shared.Erase(2, 1<<20)
		check(err)
		n.checkpoint()
	}
	n.stop()
	expect(t, "findings", must(Verify(t.Context(), n.Options)).Findings, "[]")
	n.spoil("<a4>", 0)
	expect(t, "lost", n.lost(t, n.salvage(t), "a", 50), "[4 5]")
}

func TestUploadedRecordsAreNotGivenUp(t *testing.T) {
	n := filled("")
	n.start()
	uploaded := []partitionlog.RemoteSegment{{RemoteID: partitionlog.RemoteID{End: 6, Group: 2}, Bytes: 1}}
	check(n.replicas["a"].Log().ChangeRemote(
		&partitionlog.RemoteChange{Kind: partitionlog.RemoteAdd, Number: 1, Segments: uploaded}))
	n.checkpoint()
	n.stop()
	n.spoil("<a2>", 0)
	report := must(Verify(t.Context(), n.Options))
	expect(t, "left to the node", report.Has(Replicated) && !report.NeedsSalvage, "true")
	check(n.disk.Remove(fmt.Sprintf("/data/topics/a-0/%020d.remote", 1)))
	n.ListBucket = func(partitionlog.Origin) ([]partitionlog.RemoteSegment, error) { return uploaded, nil }
	expect(t, "lost", n.lost(t, n.salvage(t), "a", 50), "[]")
	view := n.replicas["a"].View()
	expect(t, "start and local start", []protocol.Offset{view.Start(), view.LocalStart()}, "[0 6]")
}
