package handover

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol/batch"
)

// deadline is the timeout of each request below that has one.
const deadline = 60_000

// requestsThatWait has a request of each family that waits for other actors. Each call makes a new one.
var requestsThatWait = map[string]func(n int) kmsg.Request{
	"produce": func(int) kmsg.Request {
		return &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: deadline, Topics: []kmsg.ProduceRequestTopic{{
			Topic: "topic-0", Partitions: []kmsg.ProduceRequestTopicPartition{{
				Records: batch.Build(batch.Options{}, batch.Record{Timestamp: time.Now().UnixMilli()}),
			}},
		}}}
	},
	"create": func(n int) kmsg.Request {
		return &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: deadline, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: fmt.Sprint("topic-", n), NumPartitions: 1, ReplicationFactor: 1,
		}}}
	},
	"commit": func(n int) kmsg.Request {
		r := &kmsg.OffsetCommitRequest{Version: 8, Group: "g", Generation: -1}
		requests.AddCommit(r, requests.Topic{Name: "topic-0"}, 0, int64(n), nil)
		return r
	},
	"join": func(n int) kmsg.Request {
		return &kmsg.JoinGroupRequest{
			Version: 3, Group: fmt.Sprint("g", n), SessionTimeoutMillis: deadline, RebalanceTimeoutMillis: deadline,
			ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
		}
	},
	"transaction": func(int) kmsg.Request {
		return &kmsg.InitProducerIDRequest{
			Version: 2, TransactionalID: new("t"), TransactionTimeoutMillis: deadline, ProducerID: -1, ProducerEpoch: -1,
		}
	},
}

// step is a type of message that an actor handles.
type step struct{ path, message string }

var number = regexp.MustCompile(`(-|-g)\d+`)

// watched is a node that notes the steps of its actors.
type watched struct {
	*testcluster.Node
	t     *testing.T
	mu    sync.Mutex
	steps map[step]bool
}

func startWatched(t *testing.T) *watched {
	w := &watched{t: t, steps: map[step]bool{}}
	w.Node = testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.Config.Groups.OffsetsPartitions, n.Config.Transactions.StatePartitions = 1, 1
		n.Faults, n.Trace = new(kit.Faults), func(who kit.Address, message any) {
			w.mu.Lock()
			defer w.mu.Unlock()
			messages := []any{message}
			if b, is := message.(kit.Batch); is {
				messages = b.Messages
			}
			for _, one := range messages {
				if _, is := one.(kit.Request); is {
					w.steps[step{number.ReplaceAllString(who.ID(), "$1*"), fmt.Sprintf("%T", one)}] = true
				}
			}
		}
	}).Nodes[0]
	w.time(requestsThatWait["create"](0))
	for kind := range int8(2) {
		w.time(&kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "any", CoordinatorType: kind})
	}
	time.Sleep(time.Second)
	return w
}

// time returns how long a client waits until it has a response, or its connection ends.
func (w *watched) time(r kmsg.Request) time.Duration {
	conn, err := w.Cluster.Dial(w.t.Context(), "tcp", w.Addr())
	if err != nil {
		w.t.Fatal(err)
	}
	defer conn.Close()
	synctest.Wait()
	w.mu.Lock()
	clear(w.steps)
	w.mu.Unlock()
	began := time.Now()
	client{conn, w.t}.ask(r)
	return time.Since(began)
}

// Each actor that gets a request on behalf of the client panics before it, or after it, when it may hold it.
func TestAClientDoesNotWaitForAFailedActor(t *testing.T) {
	for name, request := range requestsThatWait {
		var steps []step
		var usual time.Duration
		synctest.Test(t, func(t *testing.T) {
			w := startWatched(t)
			usual = w.time(request(1))
			w.mu.Lock()
			defer w.mu.Unlock()
			steps = slices.Collect(maps.Keys(w.steps))
		})
		strikes := 0
		for _, at := range steps {
			for _, point := range []kit.Point{kit.Before, kit.After} {
				t.Run(fmt.Sprint(name, at, point), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						w := startWatched(t)
						if _, err := w.Faults.Add(kit.Fault{Path: at.path, Message: at.message, Point: point}); err != nil {
							t.Fatal(err)
						}
						if waited := w.time(request(1)); waited > usual+time.Second {
							t.Errorf("waited %v instead of %v", waited, usual)
						}
						strikes += w.Faults.List()[0].Strikes
					})
				})
			}
		}
		if strikes < len(steps) || strikes == 0 { // Background work does not come in each run.
			t.Errorf("%s: %d faults have fired at %v", name, strikes, steps)
		}
	}
}
