package disk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// scene is a node with the directories /a (data_dir), /b and /c, and with eight partitions of orders.
type scene struct {
	*testcluster.Cluster
	t          *testing.T
	client     *kgo.Client
	json       bool
	withoutAPI bool
	notes      strings.Builder
}

func inScene(t *testing.T, test func(*scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{t: t, Cluster: testcluster.Start(t, 1, func(n *testcluster.Node) {
			n.Config.DataDir, n.Config.DataDirs, n.Config.Bind.Metrics = "/a", "/b,/c", "127.0.0.1:10001"
			n.Config.Storage.WALFileBytes, n.Config.Storage.CheckpointBytes = 1<<20, 2<<20
		})}
		s.client = s.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		_, err := kadm.NewClient(s.client).CreateTopic(t.Context(), 8, 1, nil, "orders")
		s.must(err)
		for i := range int32(32) {
			record := &kgo.Record{Topic: "orders", Partition: i % 8, Value: make([]byte, 64<<10)}
			s.must(s.client.ProduceSync(t.Context(), record).FirstErr())
		}
		test(s)
	})
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) run(ctx context.Context, command interface{ Run(*session.Session) error }) (string, error) {
	var out strings.Builder
	err := session.Run(session.World{
		Context: ctx, Stdout: &out, Stderr: &s.notes,
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return s.client, nil },
		Ask: func() (*nodeapi.Client, error) {
			if s.withoutAPI {
				return nil, errors.New("no admin API")
			}
			client := nodeapi.At("http://127.0.0.1:10001", "", nil)
			client.DialEachRequest(s.Network.Host("127.0.0.1").DialContext)
			return client, nil
		},
	}, &session.Flags{JSON: s.json}, command.Run)
	return out.String(), err
}

// expect runs a command, and looks for a text in its output or its error.
func (s *scene) expect(command interface{ Run(*session.Session) error }, succeeds bool, want string) {
	s.t.Helper()
	out, err := s.run(s.t.Context(), command)
	if got := strings.Join(strings.Fields(fmt.Sprint(out, err)), " "); (err == nil) != succeeds ||
		!strings.Contains(got, want) {
		s.t.Errorf("%+v: got %q, want %q", command, got, want)
	}
}

func (s *scene) list() (dirs []directory) {
	s.t.Helper()
	s.json = true
	out, err := s.run(s.t.Context(), new(List))
	s.json = false
	s.must(errors.Join(err, json.Unmarshal([]byte(out), &dirs)))
	return dirs
}

func TestListWorksWithAndWithoutTheAdminAPI(t *testing.T) {
	inScene(t, func(s *scene) {
		s.expect(new(List), true, "1 /b online 1 3 ")
		s.withoutAPI = true
		s.expect(&List{Node: new(int32(1))}, true, "1 /b online - 3 ")
		s.expect(&List{Node: new(int32(2))}, false, "no node 2")
	})
}

func TestListNamesANodeThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{t: t, Cluster: testcluster.Start(t, 3, func(n *testcluster.Node) {
			if n.Config.NodeID == 1 {
				n.Config.Bind.Metrics = "127.0.0.1:10001"
			}
		})}
		s.client = s.Client(t)
		s.must(s.Nodes[2].Kill())
		time.Sleep(time.Minute)
		if dirs := s.list(); len(dirs) != 2 || !strings.Contains(s.notes.String(), "node 3 is down") {
			t.Errorf("got %+v and the notes %q", dirs, s.notes.String())
		}
	})
}

func TestADrainCanBeInterruptedRepeatedAndCancelled(t *testing.T) {
	inScene(t, func(s *scene) {
		setRate := func(op kadm.IncrementalOp) {
			_, err := kadm.NewClient(s.client).AlterBrokerConfigs(s.t.Context(), []kadm.AlterConfig{
				{Op: op, Name: "replica.alter.log.dirs.io.max.bytes.per.second", Value: new("20000")}}, 1)
			s.must(err)
		}
		setRate(kadm.SetConfig)
		ctx, cancel := context.WithCancel(s.t.Context())
		time.AfterFunc(3*time.Second, cancel)
		drain := &Drain{Node: 1, Dir: "/b/", Within: time.Hour}
		if _, err := s.run(ctx, drain); err == nil || !strings.Contains(err.Error(), "goes on draining /b") {
			s.t.Errorf("an interrupted drain says %v", err)
		}
		if dirs := s.list(); dirs[1].State != "draining" || len(dirs[0].Arriving)+len(dirs[2].Arriving) != 3 {
			s.t.Errorf("got %+v during the drain", dirs)
		}
		s.expect(new(List), true, "NODE MOVING FROM TO")
		setRate(kadm.DeleteConfig)
		s.expect(drain, true, "/b on node 1 has no replicas")
		s.expect(drain, true, "/b on node 1 has no replicas")
		if dirs := s.list(); dirs[1].State != "drained" || *dirs[0].Replicas+*dirs[2].Replicas != 8 {
			s.t.Errorf("got %+v after the drain", dirs)
		}
		move := &Move{Node: 1, Partition: "orders-0", Dir: "/b", Within: time.Hour}
		s.expect(move, false, "takes no replicas")
		s.expect(&Drain{Node: 1, Dir: "/b", Cancel: true}, true, "has ended")
		s.expect(&Drain{Node: 1, Dir: "/b", Cancel: true}, true, "is not being drained")
		s.expect(move, true, "node 1 has orders-0 in /b")
		s.expect(move, true, "node 1 has orders-0 in /b")
		s.expect(new(List), true, "1 /b online 1 1 ")
	})
}

func TestMistakesChangeNothing(t *testing.T) {
	inScene(t, func(s *scene) {
		for _, command := range []interface{ Run(*session.Session) error }{
			&Drain{Node: 1, Dir: "/d"}, &Drain{Node: 1, Dir: "/d", Cancel: true},
			&Move{Node: 1, Partition: "orders-0", Dir: "b"}, &Move{Node: 1, Partition: "orders", Dir: "/b"},
			&Move{Node: 1, Partition: "-1", Dir: "/b"},
		} {
			if _, err := s.run(s.t.Context(), command); !ops.IsMisuse(err) {
				s.t.Errorf("%+v: got %v, want a misuse", command, err)
			}
		}
		s.expect(&Move{Node: 1, Partition: "orders-8", Dir: "/b"}, false, "has no replica of orders-8")
		s.expect(&Drain{Node: 1, Dir: "/a", Within: time.Hour}, true, "has no replicas")
		s.expect(&Drain{Node: 1, Dir: "/b", Within: time.Hour}, true, "has no replicas")
		s.expect(&Drain{Node: 1, Dir: "/c", Within: time.Hour}, false, "no other directory")
		s.expect(new(List), true, "1 /c online 1 8 ")
	})
}

func TestMoveNamesAShard(t *testing.T) {
	inScene(t, func(s *scene) {
		n := s.Nodes[0]
		s.must(n.Stop())
		n.Config.Storage.Shards = 2
		s.must(n.Start())
		for _, shard := range []string{"/b/shard-1", "/b/shard-0", "/c/shard-1"} {
			s.expect(&Move{Node: 1, Partition: "orders-0", Dir: shard + "/", Within: time.Minute}, true, "orders-0 in "+shard)
			synctest.Wait() // The durable copy gets the name of the partition when the replica starts on it.
			if _, err := n.Disk.Stat(strings.TrimSuffix(shard, "/shard-0") + "/topics/orders-0"); err != nil {
				t.Errorf("after the move to %s: %v", shard, err)
			}
		}
		s.expect(&Move{Node: 1, Partition: "orders-0", Dir: "/b/shard-2", Within: time.Minute}, false, "has no shard /b/shard-2")
	})
}
