package haul

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/chaos/ledger"
	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

var python = os.Getenv("CHRONIK_PYTHON")

// worker is a thread of a program in testdata. It copies the feed to the topic that has the name of its group.
type worker struct {
	name  string
	kind  string // is the type of the group
	rules []ledger.Rule
}

var (
	atLeastOnce = []ledger.Rule{ledger.NoneLost}
	inOrder     = []ledger.Rule{ledger.NoneLost, ledger.OrderByKey}
	exactlyOnce = []ledger.Rule{ledger.NoneLost, ledger.OrderByKey, ledger.NoneDoubled}
)

var workers = []worker{
	{"haul-java-classic", "classic", exactlyOnce},
	{"haul-java-consumer", "consumer", inOrder},
	{"haul-java-share", "share", atLeastOnce},
	{"haul-java-streams", "streams", exactlyOnce},
	{"haul-python-classic", "classic", exactlyOnce},
	{"haul-python-consumer", "consumer", inOrder},
	{"haul-python-share", "share", atLeastOnce},
}

func topicNames() []string {
	names := []string{feedTopic}
	for _, w := range workers {
		names = append(names, w.name)
	}
	return names
}

// startPrograms keeps both programs running until the end of the test.
func (h *haul) startPrograms() {
	h.programs = map[string]*process.Service{}
	h.startProgram("Java", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m",
		"-cp", os.Getenv("CHRONIK_CLASSPATH"), "Workers")
	h.startProgram("librdkafka", python, "testdata/workers.py")
}

func (h *haul) startProgram(name, program string, arguments ...string) {
	environment := append(os.Environ(), "HAUL_SERVERS="+strings.Join(h.source.Seeds(), ","), "HAUL_CA="+h.ca,
		"HAUL_USER="+application, "HAUL_PASSWORD="+password, "HAUL_DIR="+h.TempDir())
	service := &process.Service{
		Pause: retryPause,
		Launch: func() (*process.Process, error) {
			command := exec.Command(program, arguments...)
			command.Env = environment
			return process.Start(command, process.Options{OnLine: func(line string) { h.report("%s: %s", name, line) }})
		},
		OnExit: func(error) bool { return true },
	}
	if err := service.Start(); err != nil {
		h.Fatal(err)
	}
	h.programs[name] = service
	h.Cleanup(func() {
		if running := service.Finish(); running != nil {
			running.Kill()
		}
	})
}

// awaitGroups returns when each group has the expected type, one member and no lag. The feed must pause.
func (h *haul) awaitGroups() {
	h.Helper()
	type group struct {
		Name, Type string
		Members    int
		Lag        *int64
	}
	h.source.Until(patience, "groups that have caught up", func(ctx context.Context) error {
		lab.Pass(ctx, retryPause)
		var groups []group
		if err := h.query(ctx, h.source.Node(1), "group list", &groups); err != nil {
			return err
		}
		for _, w := range workers {
			i := slices.IndexFunc(groups, func(g group) bool { return g.Name == w.name })
			if i < 0 || groups[i].Lag == nil {
				return fmt.Errorf("group %s has no offsets", w.name)
			}
			if g := groups[i]; !strings.EqualFold(g.Type, w.kind) || g.Members != 1 || *g.Lag != 0 {
				return fmt.Errorf("%s is a %s group with %d members and a lag of %d", g.Name, g.Type, g.Members, *g.Lag)
			}
		}
		return nil
	})
}

// The feed writes a batch of records with different keys, and pauses.
const (
	feedKeys   = 40
	feedPause  = time.Second
	valueBytes = 200
)

// feed writes numbered records.
type feed struct {
	client *kgo.Client
	sent   []ledger.Entry // has the acknowledged records, and is read only while the feed pauses
}

// start writes until pause is called, which returns when all records are acknowledged.
func (f *feed) start(ctx context.Context) (pause func() error) {
	running, stop := context.WithCancel(ctx)
	result := make(chan error, 1)
	go func() {
		var err error
		for err == nil && running.Err() == nil {
			err = f.writeBatch(ctx)
			lab.Pass(running, feedPause)
		}
		result <- err
	}()
	return func() error {
		stop()
		return <-result
	}
}

func (f *feed) writeBatch(parent context.Context) error {
	ctx, cancel := context.WithTimeout(parent, patience)
	defer cancel()
	var entries []ledger.Entry
	var records []*kgo.Record
	for key := range feedKeys {
		entry := ledger.Entry{Key: fmt.Sprint("key-", key), Value: fmt.Sprintf("%-*d", valueBytes, len(f.sent)+key)}
		entries = append(entries, entry)
		records = append(records, &kgo.Record{Topic: feedTopic, Key: []byte(entry.Key), Value: []byte(entry.Value)})
	}
	if err := f.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	f.sent = append(f.sent, entries...)
	return nil
}
