package partitionlog

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestKafkasOwnToolReadsTheFiles lets DumpLogSegments of Kafka check every file: it recomputes what the
// indexes should say. It runs where CHRONIK_KAFKA_CLASSPATH names the jars of org.apache.kafka:kafka-tools
// 4.4 and of what it needs.
func TestKafkasOwnToolReadsTheFiles(t *testing.T) {
	classpath := os.Getenv("CHRONIK_KAFKA_CLASSPATH")
	if classpath == "" {
		t.Skip("CHRONIK_KAFKA_CLASSPATH is not set")
	}
	dir := t.TempDir() + "/topic-0"
	c := Config{SegmentBytes: 40_000, IndexIntervalBytes: 300, TopicID: testTopic}
	l, err := Open(vfs.OS(), dir, c, nil, Boot)
	must(t, err)
	rng := rand.New(rand.NewPCG(3, 3))
	for i := range 1500 {
		b := randomBatch(rng, l.View().End(), protocol.LeaderEpoch(i/100), int64(1_700_000_000_000+20*i))
		must(t, l.Append([]batch.Batch{b}))
	}
	flush, err := l.Capture()
	must(t, err)
	state, err := flush()
	must(t, err)
	must(t, l.Checkpointed(state))
	dumps := dumpWithKafka(t, classpath, dir)
	records := 0
	for name, text := range dumps {
		if strings.HasSuffix(name, format.SuffixSnapshot) && strings.Count(text, "producerId:") != l.producers.table.Len() {
			t.Errorf("%s: want %d producers:\n%s", name, l.producers.table.Len(), text)
		}
		if strings.HasSuffix(name, format.SuffixLog) {
			if strings.Contains(text, "isvalid: false") {
				t.Errorf("%s: a batch is not valid", name)
			}
			records += strings.Count(text, "| offset: ")
		}
		if strings.HasSuffix(name, format.SuffixIndex) && !strings.Contains(text, "position: ") {
			t.Errorf("%s: no entries:\n%s", name, text)
		}
	}
	if want := int(l.View().End()); records != want {
		t.Errorf("Kafka counts %d records, want %d", records, want)
	}
	t.Logf("%d files of %d segments, %d records", len(dumps), l.View().Segments(), records)
}

// dumpWithKafka runs DumpLogSegments once for all files of a log, and returns its output by the path of each file.
func dumpWithKafka(t *testing.T, classpath, dir string) map[string]string {
	t.Helper()
	names, err := vfs.OS().List(dir)
	must(t, err)
	var paths []string
	for _, name := range names {
		if _, _, ok := format.ParseName(name); ok {
			paths = append(paths, dir+"/"+name)
		}
	}
	out, err := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", classpath,
		"org.apache.kafka.tools.DumpLogSegments", "--deep-iteration", "--files", strings.Join(paths, ","),
	).CombinedOutput()
	all := string(out)
	if err != nil || strings.Contains(all, "ismatch") || strings.Contains(all, "xception") {
		t.Fatalf("DumpLogSegments: %v\n%s", err, all)
	}
	dumps := map[string]string{}
	for _, dump := range strings.Split(all, "Dumping ")[1:] {
		path, text, _ := strings.Cut(dump, "\n")
		dumps[path] = text
	}
	if len(dumps) != len(paths) {
		t.Fatalf("got the dumps of %d files, want %d", len(dumps), len(paths))
	}
	return dumps
}
