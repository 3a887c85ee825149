package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/cmd/commands/imports"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
)

const movedTopic = "orders"

// switchover has clusters that share a bucket, and an address that leads to one of them, as a DNS name does.
type switchover struct {
	ctx     context.Context
	bucket  *bucket
	current atomic.Pointer[cluster] // nil while the clients reach no cluster
	first   *cluster
	closers []func()
}

func withSwitchover(t *testing.T, name string, nodes int, test func(s *switchover, old *cluster)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			defer time.Sleep(time.Minute)
			s := &switchover{ctx: ctx, bucket: newBucket(1)}
			if err := catch(func() {
				defer func() {
					for _, closer := range s.closers {
						closer()
					}
				}()
				s.first = s.startCluster(nodes)
				s.current.Store(s.first)
				test(s, s.first)
			}); err != nil {
				t.Fatal(err)
			}
		})
	})
}

func (s *switchover) startCluster(nodes int) *cluster {
	c := newCluster(s.ctx, nodes, s.bucket.newDisk, func(c *config.Config) {
		c.Storage.ReserveBytes, c.Storage.WALFileBytes = 0, 1<<20
		c.Remote.URL, c.Remote.Lag = mountPoint, 100*time.Millisecond
	})
	c.start()
	s.closers = append(s.closers, c.stop)
	return c
}

// connect returns a client that follows the address.
func (s *switchover) connect(more ...kgo.Opt) *kgo.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if c := s.current.Load(); c != nil {
			return c.Dial(ctx, network, address)
		}
		return nil, &net.OpError{Op: "dial", Err: errors.New("no cluster")}
	}
	client := s.first.connect(append(more, kgo.Dialer(dial), kgo.AlwaysRetryEOF())...)
	s.closers = append([]func(){client.Close}, s.closers...)
	return client
}

// consumer reads movedTopic only while expect runs.
func (s *switchover) consumer(more ...kgo.Opt) *kgo.Client {
	return s.connect(append(more, kgo.ConsumeTopics(movedTopic), kgo.FetchMaxWait(100*time.Millisecond))...)
}

// withoutTopicIDs makes franz-go follow a topic by its name, as the Java client and librdkafka do.
func withoutTopicIDs() kgo.Opt { return kgo.MaxVersions(kversion.V2_7_0()) }

// expect polls for a while, and compares the values and the offsets of truncations, such as "a0 @1 b0".
func (s *switchover) expect(consumer *kgo.Client, want string) {
	consumer.ResumeFetchTopics(movedTopic)
	ctx, cancel := context.WithTimeout(s.ctx, 30*time.Second)
	defer cancel()
	var got []string
	for ctx.Err() == nil {
		fetches := consumer.PollFetches(ctx)
		for _, failure := range fetches.Errors() {
			if loss, is := errors.AsType[*kgo.ErrDataLoss](failure.Err); is {
				got = append(got, fmt.Sprint("@", loss.ResetTo))
			}
		}
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	consumer.PauseFetchTopics(movedTopic)
	time.Sleep(time.Second)
	if text := strings.Join(got, " "); text != want {
		failf("the consumer got %q, want %q", text, want)
	}
}

func (c *cluster) createMoved(configs map[string]*string) {
	_, err := c.admin.CreateTopic(c.ctx, 1, -1, configs, movedTopic)
	must(err)
}

func (c *cluster) send(values string) {
	client := c.connect()
	defer client.Close()
	c.sendWith(client, values)
}

func (c *cluster) sendWith(client *kgo.Client, values string) {
	for value := range strings.FieldsSeq(values) {
		must(client.ProduceSync(c.ctx, &kgo.Record{Topic: movedTopic, Value: []byte(value)}).FirstErr())
	}
}

// elect raises the leader epochs by restarts.
func (c *cluster) elect(times int) {
	for range times {
		c.stop()
		c.start()
	}
}

func (c *cluster) importFrom(source *cluster) {
	command := &imports.Command{AtOnce: 1, Yes: true}
	command.Connect = func(...kgo.Opt) (*kgo.Client, error) { return source.client, nil }
	must(c.run(command, nil))
}

func TestConsumersKeepRunningThroughAnImport(t *testing.T) {
	for _, elections := range [][2]int{{3, 0}, {0, 3}} {
		withSwitchover(t, fmt.Sprint("elections ", elections), 1, func(s *switchover, old *cluster) {
			behind, level, ahead := s.consumer(), s.consumer(), s.consumer()
			old.createMoved(nil)
			old.elect(elections[0])
			old.send("a0 a1")
			s.expect(behind, "a0 a1")
			s.expect(level, "a0 a1")
			s.expect(ahead, "a0 a1")
			target := s.startCluster(1)
			target.importFrom(old)
			target.elect(elections[1])
			old.elect(1)
			old.send("a2 a3")
			target.importFrom(old)
			s.expect(level, "a2 a3")
			old.send("a4")
			s.expect(ahead, "a2 a3 a4")

			target.send("b4 b5")
			target.elect(1)
			s.current.Store(target)
			old.stop()
			s.expect(behind, "a2 a3 b4 b5")
			s.expect(level, "b4 b5")
			s.expect(ahead, "@4 b4 b5")
		})
	}
}

func TestProducersKeepRunningThroughAnImport(t *testing.T) {
	withSwitchover(t, "idempotent", 1, func(s *switchover, old *cluster) {
		old.createMoved(nil)
		survivor := s.connect()
		old.sendWith(survivor, "a0 a1")
		target := s.startCluster(1)
		target.importFrom(old)
		s.current.Store(target)
		old.stop()
		target.send("b0 b1 b2 b3")
		target.sendWith(survivor, "a2 a3")
		s.expect(s.consumer(), "a0 a1 b0 b1 b2 b3 a2 a3")
	})
}

func TestATransactionThatSpansAMoveDoesNotCommitItsSecondHalf(t *testing.T) {
	for name, move := range map[string]func(old, target *cluster){
		"import": func(old, target *cluster) { target.importFrom(old) },
		"restore": func(old, target *cluster) {
			must(old.run(&backup.Backup{}, nil))
			must(target.run(&backup.Restore{From: mountPoint, TakeOver: true, Yes: true}, nil))
		},
	} {
		withSwitchover(t, name, 1, func(s *switchover, old *cluster) {
			old.createMoved(nil)
			old.send("a0")
			survivor := s.connect(kgo.TransactionalID("transfers"))
			must(survivor.BeginTransaction())
			old.sendWith(survivor, "debit")
			target := s.startCluster(1)
			move(old, target)
			s.current.Store(target)
			old.stop()
			ctx, cancel := context.WithTimeout(s.ctx, 10*time.Second)
			defer cancel()
			defer context.AfterFunc(ctx, survivor.Close)() // A record that was sent outlasts its context.
			err := survivor.ProduceSync(ctx, &kgo.Record{Topic: movedTopic, Value: []byte("credit")}).FirstErr()
			if !errors.Is(err, kerr.InvalidProducerIDMapping) || survivor.EndTransaction(ctx, kgo.TryCommit) == nil {
				failf("got %v for the second half, want INVALID_PRODUCER_ID_MAPPING and no commit", err)
			}
			successor := s.connect(kgo.TransactionalID("transfers"))
			must(successor.BeginTransaction())
			target.sendWith(successor, "b0")
			must(successor.EndTransaction(s.ctx, kgo.TryCommit))
			s.expect(s.consumer(kgo.FetchIsolationLevel(kgo.ReadCommitted())), "a0 b0")
		})
	}
}

func TestOffsetsOfAnotherClustersTransactionAreRefusedForGood(t *testing.T) {
	withSwitchover(t, "no transaction yet", 1, func(s *switchover, c *cluster) {
		c.createMoved(nil)
		commit := kmsg.NewPtrTxnOffsetCommitRequest()
		commit.TransactionalID, commit.Group, commit.ProducerID = "transfers", "billing", 7
		commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: movedTopic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}},
		}
		var err error
		for range 10 {
			response, failure := commit.RequestWith(s.ctx, c.client)
			must(failure)
			if err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode); !kerr.IsRetriable(err) {
				break
			}
			time.Sleep(time.Second)
		}
		if !errors.Is(err, kerr.InvalidProducerIDMapping) {
			failf("got %v, want INVALID_PRODUCER_ID_MAPPING", err)
		}
	})
}

func TestConsumersKeepRunningThroughARestore(t *testing.T) {
	noUploads := fault{percent: 100, kind: vfs.OpWrite, folder: "/topics/"}
	tiered := map[string]*string{remoteStorage: new("true"), "segment.ms": new("100")}
	highEpochs := map[string]*string{kafkaconfig.CopyOf: new(kafkaconfig.Original{Epoch: 1 << 29}.String())}
	for _, test := range []struct {
		name, backup string
		configs      map[string]*string
	}{
		{"backed up", "", nil}, {"tiered", "", tiered}, {"without a backup", "none", tiered},
		{"imported from a restored cluster", "", highEpochs},
	} {
		withSwitchover(t, test.name, 1, func(s *switchover, old *cluster) {
			old.createMoved(test.configs)
			old.elect(3)
			old.send("a0 a1")
			behind := s.consumer()
			s.expect(behind, "a0 a1")
			old.send("a2 a3")
			ahead := s.consumer()
			s.expect(ahead, "a0 a1 a2 a3")
			var written jobs.Written
			must(old.run(&backup.Backup{}, &written))
			name := cmp.Or(test.backup, written.Name)

			// The second restore takes the same backup, and must not repeat the epochs of the first.
			for round, values := range []string{"b4 b5", "c4 c5 c6 c7"} {
				from := s.current.Load()
				s.bucket.setFault(noUploads)
				from.send("lost")
				s.expect(ahead, "lost")
				s.current.Store(nil)
				from.stop()
				s.bucket.setFault(fault{})
				restored := s.startCluster(1)
				var report jobs.Report
				must(restored.run(&backup.Restore{From: mountPoint, Backup: name, Yes: true}, &report))
				warns := strings.Contains(fmt.Sprint(report.Notes), "restored or copied before")
				if want := round > 0 || test.configs[kafkaconfig.CopyOf] != nil; warns != want && test.backup == "" {
					failf("restore %d: got the notes %q, want one about idle consumers: %t", round, report.Notes, want)
				}
				s.bucket.setFault(noUploads)
				restored.send(values)
				s.current.Store(restored)
				s.expect(ahead, "@4 "+values)
				if round == 0 {
					s.expect(behind, "a2 a3 b4 b5")
				}
			}
			s.bucket.setFault(fault{})
		})
	}
}

func TestConsumersKeepRunningThroughARestoreOfTheirTopic(t *testing.T) {
	withSwitchover(t, "twice", 1, func(s *switchover, c *cluster) {
		c.createMoved(nil)
		c.elect(3)
		c.send("a0 a1")
		must(c.run(&backup.Backup{}, nil))
		c.send("a2")
		consumer := s.consumer(withoutTopicIDs())
		s.expect(consumer, "a0 a1 a2")
		for _, values := range []string{"b2 b3", "c2 c3 c4"} {
			c.deleteTopic(movedTopic)
			must(c.run(&backup.Restore{Topics: []string{movedTopic}, Yes: true}, nil))
			c.send(values)
			s.expect(consumer, "@2 "+values)
		}
	})
}

func TestAnOffsetCommittedWithAnOldEpochEndsAtTheFork(t *testing.T) {
	withSwitchover(t, "import", 1, func(s *switchover, old *cluster) {
		old.createMoved(nil)
		old.send("a0 a1")
		target := s.startCluster(1)
		target.importFrom(old)
		target.send("b2 b3")
		ends, err := old.admin.ListEndOffsets(s.ctx, movedTopic)
		must(err)
		late := kadm.Offsets{}
		late.AddOffset(movedTopic, 0, 3, ends[movedTopic][0].LeaderEpoch)
		must(target.admin.CommitAllOffsets(s.ctx, "billing", late))
		s.current.Store(target)
		s.expect(s.consumer(kgo.ConsumerGroup("billing"), kgo.DisableAutoCommit()), "@2 b2 b3")
	})
}

func TestConsumersKeepRunningThroughAnUncleanRecovery(t *testing.T) {
	withSwitchover(t, "no replica is left", 3, func(s *switchover, c *cluster) {
		request := &kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: movedTopic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{3}}},
		}}}
		_, err := request.RequestWith(s.ctx, c.client)
		must(err)
		c.send("a0 a1")
		consumer := s.consumer()
		s.expect(consumer, "a0 a1")
		must(c.Nodes[2].Kill())
		retry(func() error {
			_, err := nodeapi.Over(c, 1).Change(s.ctx, admin.RemoveNode{ID: 3, Force: true, SilenceMs: 1})
			return err
		})
		c.send("b0 b1 b2")
		s.expect(consumer, "@0 b0 b1 b2")
	})
}
