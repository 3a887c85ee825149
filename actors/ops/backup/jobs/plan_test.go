package jobs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
)

func TestOffsetsThatComeBack(t *testing.T) {
	for _, one := range []struct {
		name     string
		was      manifest.Partition
		uploaded []Range
		live     *extent
		want     string
	}{
		{"all", manifest.Partition{End: 20}, []Range{{Start: 0, End: 10}, {Start: 10, End: 20}}, nil, "0 20 [] 20"},
		{"uploaded since", manifest.Partition{End: 5}, []Range{{Start: 0, End: 20}}, nil, "0 20 [] 20"},
		{"not uploaded", manifest.Partition{End: 30}, []Range{{Start: 0, End: 10}}, nil, "0 10 [{10 30}] 10"},
		{"overlap and gap", manifest.Partition{End: 30}, []Range{{Start: 0, End: 10}, {Start: 5, End: 12}, {Start: 20, End: 30}}, nil, "0 30 [{12 20}] 22"},
		{"deleted records stay away", manifest.Partition{Start: 15, End: 20}, []Range{{Start: 0, End: 10}, {Start: 10, End: 20}}, nil, "15 20 [] 5"},
		{"the first segment is gone", manifest.Partition{End: 20}, []Range{{Start: 10, End: 20}}, nil, "10 20 [{0 10}] 10"},
		{"start beyond the uploads", manifest.Partition{Start: 15, End: 20}, []Range{{Start: 0, End: 10}}, nil, "15 15 [{15 20}] 0"},
		{"nothing uploaded", manifest.Partition{Start: 3, End: 8}, nil, nil, "3 3 [{3 8}] 0"},
		{"end unknown", manifest.Partition{End: manifest.Unknown}, []Range{{Start: 0, End: 10}}, nil, "0 10 [] 10"},
		{"new records do not count", manifest.Partition{End: 30}, []Range{{Start: 0, End: 10}}, &extent{end: 25}, "0 10 [{10 30}] 10"},
		{"less than the names say", manifest.Partition{End: 5}, []Range{{Start: 0, End: 10}, {Start: 10, End: 20}}, &extent{end: 10}, "0 10 [{10 20}] 10"},
		{"retention came first", manifest.Partition{End: 20}, []Range{{Start: 0, End: 10}, {Start: 10, End: 20}}, &extent{start: 10, end: 20}, "10 20 [{0 10}] 10"},
	} {
		p := partitionOf(true, 0, one.was, union(one.uploaded), one.live)
		there, _ := p.Counts()
		if got := fmt.Sprint(p.Start, p.End, p.Missing, there); got != one.want {
			t.Errorf("%s: got %s, want %s", one.name, got, one.want)
		}
	}
}

func TestTopicsThatComeBack(t *testing.T) {
	long := strings.Repeat("x", 231)
	backup := &manifest.Manifest{Deleted: []manifest.TopicID{{2}}, Topics: []manifest.Topic{
		{Name: "a.b", ID: manifest.TopicID{1}, Copies: 1, Tiered: true, Partitions: make([]manifest.Partition, 1)},
		{Name: "since", ID: manifest.TopicID{4}, Copies: 1, Partitions: make([]manifest.Partition, 2),
			Configs: manifest.Configs{"retention.ms": "5", "of.the.future": "1"}},
	}}
	var folders []folder
	for _, one := range []archive.TopicFolder{
		{Name: "a.b", ID: [16]byte{1}, Partitions: 1}, {Name: "deleted", ID: [16]byte{2}, Partitions: 1},
		{Name: "a_b", ID: [16]byte{3}, Partitions: 3}, {Name: "since", ID: [16]byte{4}, Partitions: 1},
		{Name: "__chronik_audit", ID: [16]byte{5}, Partitions: 1}, {Name: long + "~", ID: [16]byte{6}, Partitions: 1},
	} {
		folders = append(folders, folder{TopicFolder: one})
	}
	for older, want := range map[bool]string{false: "a_b", true: "a.b"} {
		p := planner{backup: backup, object: "root/backups/1-00000001", older: older, folders: folders, nodes: 1, image: image.New()}
		topics, notes := p.topics()
		if len(topics) != 3 || topics[0].Name != want {
			t.Fatalf("older %v: got %d topics, first %s, want 3, first %s", older, len(topics), topics[0].Name, want)
		}
		since := topics[1]
		if !since.Tiered || len(since.Partitions) != 2 || since.configs["retention.ms"] != "-1" ||
			since.configs[kafkaconfig.RemoteRestored] != p.object || since.configs["of.the.future"] != "" {
			t.Errorf("got %+v for a topic that became tiered after the backup", since)
		}
		if got, want := archive.FolderOfTopic("r", topics[2].Name, topics[2].ID), archive.FolderOfTopic("r", long+"yz", topics[2].ID); got != want {
			t.Errorf("got the folder %s for a long name, want %s", got, want)
		}
		for _, part := range []string{"has had the name", "of.the.future=1", "left out: __chronik_audit", "long names"} {
			if text := strings.Join(notes, "\n"); !strings.Contains(text, part) {
				t.Errorf("got\n%s\nwant %q in it", text, part)
			}
		}
	}
}
