package salvage

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func (n *testNode) deny(user string) {
	n.command(&metadatapb.Command{Kind: &metadatapb.Command_AlterAcls{AlterAcls: &metadatapb.AlterAcls{
		Add: []*metadatapb.Acl{{
			ResourceType: 2, Name: "a", PatternType: 3, Principal: "User:" + user, Host: "*", Operation: 3,
			Permission: 2,
		}},
	}}})
}

func TestLostAccessRulesNeedADecision(t *testing.T) {
	for _, c := range []struct {
		trace, mark string
		prepare     func(*testNode)
		refused     bool
	}{
		{"the file", "User:mallory", func(n *testNode) { n.Settings.Access.ACLs = true }, true},
		{"another rule", "User:mallory", func(n *testNode) { n.deny("eve") }, true},
		{"the damaged entry", "llory", func(*testNode) {}, true},
		{"the damaged snapshot", "llory", (*testNode).checkpoint, true},
		{"none", "User:mallory", func(*testNode) {}, false},
		{"intact metadata", "<a0>", func(*testNode) {}, false},
	} {
		n := newNode(false, "a")
		n.Settings = new(config.Default())
		n.deny("mallory")
		c.prepare(n)
		n.produce("a", 2)
		n.stop()
		n.spoil(c.mark, 1)
		before := n.files()
		_, err := Salvage(t.Context(), n.Options)
		expect(t, c.trace, errors.Is(err, ErrAccessLost) && maps.Equal(before, n.files()), fmt.Sprint(c.refused))
		n.AcceptLostAccess = true
		n.salvage(t)
	}
}

func TestGivingUpARecentBatchNamesOnlyThatBatch(t *testing.T) {
	for _, offset := range []int{0, 4, 8} {
		n := on(vfs.NewMem(), "")
		n.voters, n.GiveUp = append(n.voters, 2<<32|1, 3<<32|1), []string{"a-0"}
		n.form("a").write(wal.Update{Group: 2, Entries: []wal.Entry{{Term: 2, Index: 2}}})
		n.produce("a", 5)
		n.stop()
		unknown := on(n.disk.DurableClone(), "")
		n.spoil(fmt.Sprintf("<a%d>", offset), 1)
		report := must(Salvage(t.Context(), n.Options))
		lost := slices.DeleteFunc(report.Findings, func(f Finding) bool { return f.Effect != Lost })
		if len(lost) != 1 || int(lost[0].FirstOffset) != offset || int(lost[0].LastOffset) != offset+1 {
			t.Errorf("got %v, want offsets %d and %d", lost, offset, offset+1)
		}
		expect(t, "repeated", must(Salvage(t.Context(), n.Options)).NeedsSalvage, "false")

		unknown.GiveUp = n.GiveUp
		unknown.spoil(fmt.Sprintf("<a%d>", offset), 68)
		findings := fmt.Sprint(must(Salvage(t.Context(), unknown.Options)).Findings)
		expect(t, findings, strings.Contains(findings, "the records after it are given up too"), "true")
	}
}

func TestANodeThatHasLostTheJoinOfOthersContinuesAloneByADecision(t *testing.T) {
	n := newNode(false, "a")
	check(n.stopped.Dir.SetAddresses(datadir.Addresses{Version: 9, Nodes: map[int32]string{2: "second:9093"}}))
	n.deny("anybody") // A lost command may have been any.
	n.produce("a", 2)
	n.stop()
	n.spoil("User:anybody", 1)
	report := must(Verify(t.Context(), n.Options))
	expect(t, "waits", strings.Contains(fmt.Sprint(report.Notes), "gets it from them") && !report.Has(Lost), "true")
	n.GiveUp = []string{"meta"}
	n.salvage(t)
	expect(t, "records", len(n.read("a")), "4")
}

func TestGivingUpMetadata(t *testing.T) {
	n := on(vfs.NewMem(), "")
	n.voters, n.GiveUp = append(n.voters, 2<<32|1, 3<<32|1), []string{"meta"}
	n.form("a").deny("mallory")
	n.produce("a", 2)
	n.stop()
	expect(t, "intact", must(Salvage(t.Context(), n.Options)).NeedsSalvage, "false")
	n.spoil("mallory", 1)
	findings := fmt.Sprint(must(Salvage(t.Context(), n.Options)).Findings)
	expect(t, findings, strings.Contains(findings, "users and ACLs are given up"), "true")
	n.start()
	skip := applier.Entry{Term: 3, Index: 4, Data: metadata.SkipEntry(image.New(), nil, 1)}
	must(n.machines[image.MetadataGroup].Apply([]applier.Entry{skip}))
	expect(t, "ids skipped", n.current.Image().NextProducerID() >= skippedProducerIDs, "true")
	expect(t, "records", len(n.read("a")), "4")
}

func TestATopicThatUsesTheBucketStaysTiered(t *testing.T) {
	n := newNode(true, "a")
	n.produce("a", 3)
	check(n.replicas["a"].Log().ChangeRemote(&partitionlog.RemoteChange{
		Kind: partitionlog.RemoteAdd, Number: 1,
		Segments: []partitionlog.RemoteSegment{{RemoteID: partitionlog.RemoteID{End: 6, Group: 2}, Bytes: 1}},
	}))
	n.checkpoint()
	n.deny("anybody") // A lost command may have been any.
	n.stop()
	n.spoil("User:anybody", 1)
	n.salvage(t)
	expect(t, "configs", n.current.Image().Topic("a").Configs, "map[remote.storage.enable:true]")
}

func TestALackOfPermissionIsNoDamage(t *testing.T) {
	n := filled("")
	for name := range n.files() {
		if !strings.HasPrefix(name, "/data/topics/a-0") && path.Ext(name) != ".wal" {
			continue
		}
		n.FS = vfs.NewFaulty(n.disk, func(op vfs.Op) error {
			if op.Name == name && op.Kind == vfs.OpOpen {
				return os.ErrPermission
			}
			return nil
		})
		if report, err := Verify(t.Context(), n.Options); err == nil {
			expect(t, name, report.Findings, "[]")
		}
	}
}
