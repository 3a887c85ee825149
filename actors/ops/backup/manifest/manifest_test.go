package manifest

import (
	"encoding/binary"
	"errors"
	"flag"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/finished"
)

var write = flag.Bool("write", false, "write the backup in testdata; only for a new version of the format")

func example() *Manifest {
	ann, id := "ann", TopicID{1, 2, 3}
	return &Manifest{
		Time: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Cluster: "old", NextProducerID: 2000,
		Topics: []Topic{{
			Name: "orders", ID: id, Copies: 3, Tiered: true, Configs: Configs{"remote.storage.enable": "true"},
			Inherited:  Configs{"retention.ms": "-1"},
			Partitions: []Partition{{Start: 5, End: 1 << 60}, {End: Unknown, Carried: true}},
		}},
		Deleted: []TopicID{{9}}, Defaults: Configs{"log.retention.ms": "1000"},
		GroupConfigs:  map[string]Configs{"billing": {"share.auto.offset.reset": "earliest"}},
		ClientMetrics: map[string]Configs{"all": {"metrics": "*"}},
		Credentials: []Credential{
			{User: ann, Mechanism: 1, Salt: []byte{1}, Iterations: 4096, StoredKey: []byte{2}, ServerKey: []byte{3}},
		},
		ACLs:   []ACL{{Type: 2, Name: "orders", Pattern: 3, Principal: "User:ann", Host: "*", Operation: 3, Permission: 3}},
		Quotas: []Quota{{Entity: map[string]*string{"user": &ann, "client-id": nil}, Limits: map[string]float64{"request_percentage": 0.5}}},
		Groups: []Group{
			{Name: []byte("bill\xffing"), Positions: []Position{{Topic: id, Partition: 1, Offset: 7, Metadata: []byte{0xfe}}}},
			{Name: []byte("workers"), Share: true, Carried: true},
		},
		Unlisted: true,
	}
}

func encoded(t testing.TB, m *Manifest) []byte {
	t.Helper()
	data, err := Encode(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func withRecords() *Manifest {
	m := example()
	m.Topics[0].Covered = true
	m.Topics[0].Partitions[0] = Partition{
		Start: 1, End: 30, Unsaved: "it has no leader", Uploads: &Uploads{Ranges: []Range{{0, 10}}, MaxTimestamp: 5},
		Records: &Records{Start: 10, End: 20, Group: 7, Compacted: 12, Mapped: 13, Refreshed: m.Time, Chunks: []Chunk{{
			ChunkID: ChunkID{Base: 9, End: 19, Owner: 2, Sequence: 3, Sum: "00112233445566778899aabbccddeeff"},
			Bytes:   100, MaxTimestamp: 6, Last: Fingerprint{Offset: 18, CRC: 99},
		}}},
	}
	return m
}

func withMembers() *Manifest {
	m := withRecords()
	m.Members = []Member{{Group: "ops", Principal: "User:ann"}}
	return m
}

func withCut() *Manifest {
	m, open := withMembers(), []OpenTransaction{{Producer: 1 << 62, First: 15}}
	p := &m.Topics[0].Partitions[0]
	m.Cut, p.Cut, p.Records.Open = true, &Cut{End: 20, Open: open}, open
	return m
}

func withFinished() *Manifest {
	m := withCut()
	m.Groups[1].Positions = []Position{{Topic: m.Topics[0].ID, Offset: 7, Finished: finished.Of(finished.Range{Start: 9, End: 12})}}
	return m
}

func withTenants() *Manifest {
	m := withFinished()
	m.Tenants = append(m.Tenants, []byte(`{"name":"shop","prefix":"ord","members":["User:ann"],"partitions":2}`))
	return m
}

func TestABackupHasTheOldestVersionThatHoldsIt(t *testing.T) {
	for want, m := range map[uint32]*Manifest{1: example(), 2: withRecords(), 3: withMembers(), 4: withCut(), 5: withFinished(), 6: withTenants()} {
		if got := binary.BigEndian.Uint32(encoded(t, m)[atVersion:]); got != want {
			t.Errorf("got version %d, want %d", got, want)
		}
	}
}

func TestAChunkThatWouldNameAnotherObjectIsDamage(t *testing.T) {
	m := withRecords()
	m.Topics[0].Partitions[0].Records.Chunks[0].Sum = "/../../other"
	if _, err := Decode(encoded(t, m)); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want damage", err)
	}
}

func TestABackupOfVersion1IsRead(t *testing.T) { isRead(t, "testdata/version-1.backup", example) }

func TestABackupOfVersion2IsRead(t *testing.T) { isRead(t, "testdata/version-2.backup", withRecords) }

func TestABackupOfVersion3IsRead(t *testing.T) { isRead(t, "testdata/version-3.backup", withMembers) }

func TestABackupOfVersion4IsRead(t *testing.T) { isRead(t, "testdata/version-4.backup", withCut) }

func TestABackupOfVersion5IsRead(t *testing.T) { isRead(t, "testdata/version-5.backup", withFinished) }

func TestABackupOfVersion6IsRead(t *testing.T) { isRead(t, "testdata/version-6.backup", withTenants) }

func TestATieredTopicWithATailOfRelease040IsCoveredWithoutItsSegments(t *testing.T) {
	stored, err := os.ReadFile("testdata/version-4-tail.backup")
	if err != nil {
		t.Fatal(err)
	}
	m, err := Decode(stored)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.Topics[0]; !got.Covered || got.SegmentsKept || got.Partitions[0].Records.End != 10 {
		t.Errorf("got %+v, want a covered topic with 10 records, whose segments are not kept", got)
	}
}

func isRead(t *testing.T, file string, example func() *Manifest) {
	if *write {
		if err := os.WriteFile(file, encoded(t, example()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, data := range [][]byte{stored, encoded(t, example())} {
		if got, err := Decode(data); err != nil || !reflect.DeepEqual(got, example()) {
			t.Errorf("got %+v, %v, want %+v", got, err, example())
		}
		if got, _ := TimeOf(data[:HeaderBytes]); !got.Equal(example().Time) {
			t.Errorf("got the time %v, want %v", got, example().Time)
		}
	}
}

func TestEveryChangedOrMissingByteIsDamage(t *testing.T) {
	data := encoded(t, example())
	for i := range data {
		changed := slices.Clone(data)
		changed[i] ^= 2
		for _, one := range [][]byte{changed, data[:i]} {
			if _, err := Decode(one); !errors.Is(err, ErrDamaged) {
				t.Fatalf("byte %d: got %v, want damage", i, err)
			}
		}
	}
}

func seal(data []byte) {
	binary.BigEndian.PutUint64(data[atLength:], uint64(len(data)-HeaderBytes))
	binary.BigEndian.PutUint32(data[atChecksum:], checksum(data))
}

func TestALaterFormatIsNoDamage(t *testing.T) {
	data := encoded(t, example())
	binary.BigEndian.PutUint32(data[atVersion:], version+1)
	seal(data)
	if _, err := Decode(data); !errors.Is(err, ErrNewer) {
		t.Errorf("got %v, want ErrNewer", err)
	}
}

func TestWhatNoClusterCanHaveIsDamage(t *testing.T) {
	for name, change := range map[string]func(*Manifest){
		"twice":         func(m *Manifest) { m.Topics = append(m.Topics, m.Topics[0]) },
		"no id":         func(m *Manifest) { m.Topics[0].ID = TopicID{} },
		"no partitions": func(m *Manifest) { m.Topics[0].Partitions = nil },
		"backwards":     func(m *Manifest) { m.Topics[0].Partitions[0].End = 4 },
	} {
		m := example()
		change(m)
		if _, err := Decode(encoded(t, m)); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v, want damage", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(encoded(f, example()))
	f.Add(encoded(f, &Manifest{}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if data = slices.Clone(data); len(data) >= HeaderBytes {
			seal(data) // or nothing would get past the checksum
		}
		m, err := Decode(data)
		if err != nil {
			return
		}
		once := encoded(t, m)
		again, err := Decode(once)
		if err != nil || !slices.Equal(encoded(t, again), once) {
			t.Fatalf("got %+v, %v, want %+v again", again, err, m)
		}
	})
}

func TestNamesAreOrderedByOwnerAndSequence(t *testing.T) {
	var before Name
	for _, text := range []string{"1-9", "1-00000010", "1-100000000", "2-1", "10-1"} {
		name, is := ParseName(text)
		if again, _ := ParseName(name.String()); !is || again != name || before.Compare(name) >= 0 {
			t.Errorf("%s: got %v, %v after %v", text, name, is, before)
		}
		before = name
	}
	for _, text := range []string{"", "1", "1-", "-1", "1-report.json", "1--2", "../1-2"} {
		if name, is := ParseName(text); is {
			t.Errorf("%q: got %v, want no name", text, name)
		}
	}
}
