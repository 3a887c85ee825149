package transactions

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
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/groups"
	"github.com/chronik-go/chronik/cmd/commands/records"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/topics"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// scene is a node with the topics ledger and journal. The producer job-7 has an open transaction with the first
// record of both, and two plain records are behind it in ledger. It speaks transaction version 1, in which one
// epoch serves many transactions.
type scene struct {
	*chroniktest.Broker
	t        *testing.T
	ctx      context.Context
	client   *kgo.Client
	producer batch.Producer
	json     bool
	asked    func() // It runs while the user is being asked.
}

func inScene(t *testing.T, test func(*scene)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		s := &scene{t: t, ctx: ctx, asked: func() {}}
		s.Broker = chroniktest.Start(t, chroniktest.Topics(1, "ledger", "journal"), chroniktest.Configure(
			func(c *config.Config) { c.Transactions.StatePartitions, c.Groups.OffsetsPartitions = 1, 1 }))
		s.client = s.Client(t)
		var err error
		s.producer.ID, s.producer.Epoch, err = s.Client(t, kgo.TransactionalID("job-7"),
			kgo.TransactionTimeout(10*time.Minute)).ProducerID(ctx)
		s.must(err)
		s.write()
		for _, value := range []string{"plain-1", "plain-2"} {
			s.must(s.client.ProduceSync(ctx, &kgo.Record{Topic: "ledger", Value: []byte(value)}).FirstErr())
		}
		time.Sleep(5 * time.Second)
		test(s)
	})
}

func (s *scene) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

// pinned is a request that keeps its version.
type pinned struct{ kmsg.Request }

func (p pinned) MaxVersion() int16 { return p.GetVersion() }

func (s *scene) send(request kmsg.Request) kmsg.Response {
	s.t.Helper()
	response, err := s.client.SeedBrokers()[0].Request(s.ctx, pinned{request})
	s.must(err)
	return response
}

// write adds a record in each topic to the producer's transaction.
func (s *scene) write() {
	s.t.Helper()
	for _, topic := range []string{"ledger", "journal"} {
		added := s.send(&kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: "job-7", ProducerID: s.producer.ID, ProducerEpoch: s.producer.Epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}},
		}).(*kmsg.AddPartitionsToTxnResponse)
		s.must(kerr.ErrorForCode(added.Topics[0].Partitions[0].ErrorCode))
		s.produce(topic)
	}
	s.producer.Sequence++
}

func (s *scene) produce(topic string) {
	s.t.Helper()
	built := batch.Build(batch.Options{Producer: &s.producer, Transactional: true},
		batch.Record{Value: fmt.Append(nil, "pending-", s.producer.Sequence), Timestamp: time.Now().UnixMilli()})
	produced := s.send(&kmsg.ProduceRequest{
		Version: 9, TransactionID: new("job-7"), Acks: -1, TimeoutMillis: 10_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: built}}}},
	}).(*kmsg.ProduceResponse)
	s.must(kerr.ErrorForCode(produced.Topics[0].Partitions[0].ErrorCode))
}

// sendOffsets adds an offset of the group billing to the producer's transaction.
func (s *scene) sendOffsets() {
	s.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset("ledger", 0, 0, -1)
	s.must(kadm.NewClient(s.client).CommitAllOffsets(s.ctx, "billing", offsets))
	s.send(&kmsg.AddOffsetsToTxnRequest{
		Version: 3, TransactionalID: "job-7", ProducerID: s.producer.ID, ProducerEpoch: s.producer.Epoch, Group: "billing",
	})
	sent := s.send(&kmsg.TxnOffsetCommitRequest{
		Version: 3, TransactionalID: "job-7", ProducerID: s.producer.ID, ProducerEpoch: s.producer.Epoch, Group: "billing",
		Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "ledger", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 3, LeaderEpoch: -1}}},
		},
	}).(*kmsg.TxnOffsetCommitResponse)
	s.must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

func (s *scene) commit() error {
	defer time.Sleep(time.Second)
	return kerr.ErrorForCode(s.send(&kmsg.EndTxnRequest{
		Version: 3, TransactionalID: "job-7", ProducerID: s.producer.ID, ProducerEpoch: s.producer.Epoch, Commit: true,
	}).(*kmsg.EndTxnResponse).ErrorCode)
}

// marker sends an abort marker of the producer to ledger.
func (s *scene) marker(coordinatorEpoch int32, tags kmsg.Tags) error {
	return kerr.ErrorForCode(s.send(&kmsg.WriteTxnMarkersRequest{
		Version: 1, UnknownTags: tags, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: s.producer.ID, ProducerEpoch: s.producer.Epoch, CoordinatorEpoch: coordinatorEpoch,
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: "ledger", Partitions: []int32{0}}},
		}},
	}).(*kmsg.WriteTxnMarkersResponse).Markers[0].Topics[0].Partitions[0].ErrorCode)
}

// hang makes the coordinator forget the transaction.
func (s *scene) hang() {
	key := kmsg.TxnMetadataKey{TransactionalID: "job-7"}
	tombstone := &kgo.Record{Topic: image.TransactionsTopic, Key: key.AppendTo(nil)}
	s.must(s.Client(s.t, kgo.ClientID("__admin_client")).ProduceSync(s.ctx, tombstone).FirstErr())
	s.Crash(chroniktest.TransactionCoordinator("job-7"))
	_, _ = kadm.NewClient(s.client).DescribeTransactions(s.ctx, "job-7") // It crashes at its next message.
	time.Sleep(5 * time.Second)
}

type command interface{ Run(*session.Session) error }

// run returns the output of a command, followed by its notes and its error. It is interrupted after 30 s.
func (s *scene) run(c command) string {
	ctx, cancel := context.WithTimeout(s.ctx, time.Minute)
	defer cancel()
	defer time.AfterFunc(30*time.Second, cancel).Stop()
	var out, notes strings.Builder
	var clients []*kgo.Client
	err := c.Run(session.New(session.World{
		Context: ctx, Stdout: &out, Stderr: &notes,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
			clients = append(clients, s.Client(s.t, more...))
			return clients[len(clients)-1], nil
		},
		Decide: func(string) error { s.asked(); return nil },
	}, &session.Flags{JSON: s.json}))
	for _, client := range clients {
		client.Close()
	}
	if err != nil {
		fmt.Fprint(&notes, "error: ", err)
	}
	return out.String() + notes.String()
}

// want runs a command. Each text must be in its output or, with ! in front, must not. So must "error:" not, unless named.
func (s *scene) want(c command, texts ...string) {
	s.t.Helper()
	got := s.run(c)
	if !strings.Contains(strings.Join(texts, ""), "error:") {
		texts = append(texts, "!error:")
	}
	for _, text := range texts {
		text, unwanted := strings.CutPrefix(text, "!")
		if strings.Contains(strings.Join(strings.Fields(got), " "), text) == unwanted {
			s.t.Errorf("%+v: has %q: %t; got\n%s", c, text, unwanted, got)
		}
	}
}

func read(topic string, change func(*records.Read)) *records.Read {
	r := &records.Read{Topics: []string{topic}, From: "start", NoDecode: true}
	if change != nil {
		change(r)
	}
	return r
}

const held = "ledger-0: read_committed consumers stop at offset 0 of 3, behind the open transaction job-7 (producer"

func TestCommandsNameTheTransactionThatHoldsRecordsBack(t *testing.T) {
	inScene(t, func(s *scene) {
		s.want(read("ledger", nil), held, "timeout 10m", "--uncommitted", "transaction show job-7", "!plain-1")
		s.want(read("ledger", func(r *records.Read) { r.Last = new(int64(1)) }), held)
		s.want(read("ledger", func(r *records.Read) { r.To = "2" }), held)
		s.want(read("ledger", func(r *records.Read) { r.From = "1h" }), held)
		s.want(read("ledger", func(r *records.Read) { r.Follow = true }), held)
		s.want(read("ledger", func(r *records.Read) { r.Group = "readers" }), held)
		s.want(read("ledger", func(r *records.Read) { r.To = "0" }), "!transaction")
		s.want(read("ledger", func(r *records.Read) { r.Uncommitted = true }), "pending-0 plain-1 plain-2", "!transaction")
		s.want(&topics.Show{Topics: []string{"ledger"}}, held, "1 held back by a transaction", "LAST STABLE", "!; ok")
		s.want(&topics.List{By: "name"}, "1 held back by a transaction", "! ok")
		s.want(&topics.Trim{Topics: []string{"ledger"}, All: true, DryRun: true}, held, "stays open")
		s.want(&groups.Seek{Group: "new", To: "end", Topic: []string{"ledger"}}, held, "does not get it past")
		s.want(&List{}, "job-7 Ongoing", "10m 4 journal, ledger")
		s.want(&List{Topic: "ledger", IDs: []string{"job-*"}, OlderThan: "1s"}, "job-7")
		s.want(&List{OlderThan: "1h"}, "!job-7")
		s.want(&List{IDs: []string{"other"}}, "!job-7")
		s.want(&Show{ID: "job-7"}, "ledger 0 0 0 3 3", "journal 0 0 0 1 1", "transaction abort job-7")
		s.want(&Show{ID: "job"}, "error: transactional id job: it does not exist")
		s.json = true
		var listed []transactions.Transaction
		s.must(json.Unmarshal([]byte(s.run(&Show{Producer: &s.producer.ID})), &listed))
		if got := listed[0]; got.ID != "job-7" || *got.TimeoutMillis != 600_000 || *got.AgeSeconds < 5 || *got.HeldBack() != 4 {
			t.Errorf("got %+v", got)
		}
		s.want(&List{}, fmt.Sprintf(`"%d"`, s.producer.ID)) // JavaScript and jq would round a number.
		s.sendOffsets()
		s.json = false
		s.want(read("ledger", func(r *records.Read) { r.Group, r.Follow = "billing", true }), "has sent offsets of group billing")
	})
}

func TestFollowBeginsAtAnOffsetBehindAnOpenTransaction(t *testing.T) {
	inScene(t, func(s *scene) {
		time.AfterFunc(10*time.Second, func() { _ = s.commit() })
		s.want(read("ledger", func(r *records.Read) { r.From, r.Follow = "2", true }), "plain-2", "!plain-1")
	})
}

func TestAbortEndsAllPartitionsAndOffsetsAndFencesTheProducer(t *testing.T) {
	inScene(t, func(s *scene) {
		s.sendOffsets()
		s.want(&Abort{ID: "job-7", OlderThan: "1m"}, "error: nothing was aborted")
		s.want(&Abort{ID: "job-7", Hanging: true, Force: true}, "error: the transaction of job-7 does not hang")
		s.On(kmsg.InitProducerID).DropResponse(1)
		s.want(&Abort{ID: "job-7"}, "__consumer_offsets", "is fenced", "aborted the transaction of job-7")
		s.want(read("ledger", nil), "plain-1 plain-2", "!pending", "!transaction")
		s.want(read("journal", nil), "!pending", "!transaction")
		s.want(&List{}, "!job-7")
		s.want(&List{All: true}, "job-7 CompleteAbort")
		s.want(&Abort{ID: "job-7"}, "error: job-7 has no open transaction")
		offsets, err := kadm.NewClient(s.client).FetchOffsets(kadm.RequireStable(s.ctx), "billing")
		if s.must(err, offsets.Error()); offsets["ledger"][0].At != 0 {
			t.Errorf("got %v, want the offset from before the transaction", offsets)
		}
		if err := s.commit(); !errors.Is(err, kerr.ProducerFenced) {
			t.Errorf("the producer's commit: got %v", err)
		}
	})
}

func TestAbortSparesTheNextTransactionOfTheSameEpoch(t *testing.T) {
	inScene(t, func(s *scene) {
		s.asked = func() { s.must(s.commit()); s.write() }
		s.want(&Abort{ID: "job-7"}, "error: nothing was changed")
		s.must(s.commit())
		s.want(read("journal", nil), "pending-0 pending-1")
	})
}

func TestAbortLeavesACommitAlone(t *testing.T) {
	inScene(t, func(s *scene) {
		s.must(s.commit(), s.marker(1000, kmsg.Tags{})) // From now on, ledger refuses the coordinator's markers.
		s.write()
		s.asked = func() { s.must(s.commit()) }
		s.want(&Abort{ID: "job-7"}, "error:", "!aborted the")
		s.want(&Abort{ID: "job-7"}, "error: the transaction of job-7 cannot be aborted. It is committed")
		s.want(&Abort{ID: "job-7", Hanging: true, Force: true}, "error: the transaction of job-7 does not hang")
		s.want(read("ledger", nil), "being committed")
	})
}

func TestAbortNeedsForceWhenTheBrokerCannotTieItToOneTransaction(t *testing.T) {
	inScene(t, func(s *scene) {
		s.On(kmsg.InitProducerID).Fail(protocol.InvalidTransactionTimeout) // as a broker that ignores the tag
		s.want(&Abort{ID: "job-7", Yes: true}, "error: nothing was aborted", "transaction abort job-7 --force")
		s.want(&List{}, "job-7 Ongoing")
		s.On(kmsg.InitProducerID).Fail(protocol.InvalidTransactionTimeout)
		s.want(&Abort{ID: "job-7", Force: true}, "aborted the transaction of job-7")
		s.want(read("ledger", nil), "plain-1 plain-2", "!pending")
	})
}

func TestAHangingTransactionIsFoundAndAbortedInItsPartitions(t *testing.T) {
	inScene(t, func(s *scene) {
		s.sendOffsets()
		s.hang()
		id := &s.producer.ID
		s.want(&List{}, "- Hanging", "__consumer_offsets, journal, ledger")
		s.want(&Abort{Producer: id, Hanging: true, OlderThan: "1h"}, "error: --older-than is not for --hanging")
		s.want(read("ledger", nil), "hanging transaction of producer", "show --producer")
		s.want(&Show{Producer: id}, "will not end by itself", "--hanging")
		s.want(&Abort{Producer: id}, "error: no coordinator knows")
		var stale kmsg.Tags
		admintag.MarkerCondition{LastSequence: 7}.AddTo(&stale)
		if err := s.marker(0, stale); !errors.Is(err, kerr.InvalidTxnState) {
			t.Errorf("a marker whose condition does not hold: got %v", err)
		}
		s.asked = func() { s.produce("ledger") }
		s.want(&Abort{Producer: id, Hanging: true}, "error: nothing was changed")
		s.want(&Abort{Producer: id, Hanging: true, Yes: true}, "aborted the transaction of producer")
		s.want(read("ledger", nil), "plain-1 plain-2", "!pending", "!transaction")
		s.want(&List{}, "!Hanging")
		offsets, err := kadm.NewClient(s.client).FetchOffsets(kadm.RequireStable(s.ctx), "billing")
		if s.must(err, offsets.Error()); offsets["ledger"][0].At != 0 {
			t.Errorf("got %v, want the offset from before the transaction", offsets)
		}
	})
}

func TestTheAbortOfAHangingTransactionFailsIfItLeavesOutAPartition(t *testing.T) {
	inScene(t, func(s *scene) {
		s.hang()
		abort := &Abort{Producer: &s.producer.ID, Hanging: true}
		fault := s.On(kmsg.DescribeProducers).Always().Fail(protocol.UnknownServerError)
		s.want(&Show{Producer: &s.producer.ID}, "error:", "may be missing", "!does not exist")
		fault.End()
		s.On(kmsg.WriteTxnMarkers).Fail(protocol.InvalidTxnState)
		s.want(abort, "error: the abort stopped after 0 of 2 partitions")
		s.want(&List{}, "journal, ledger")
		fault = s.On(kmsg.ListOffsets).Topic("journal").Always().Fail(protocol.UnknownServerError)
		s.want(abort, "error: it is aborted in the partitions shown, and may be open in others")
		fault.End()
		s.want(abort, "journal", "!ledger", "aborted the transaction")
	})
}

func TestFollowNotesATransactionOfUnknownAgeOnlyIfItLasts(t *testing.T) {
	inScene(t, func(s *scene) {
		s.On(kmsg.ListTransactions).Always().Fail(protocol.UnknownServerError)
		follow := read("ledger", func(r *records.Read) { r.Follow = true })
		if got := s.run(follow); strings.Count(got, "consumers stop") != 1 {
			t.Errorf("got %s, want one note", got)
		}
		time.AfterFunc(2*time.Second, func() { _ = s.commit() })
		s.want(follow, "plain-2", "!consumers stop")
	})
}

func TestATransactionWhoseCoordinatorFailsDoesNotCountAsHanging(t *testing.T) {
	inScene(t, func(s *scene) {
		fault := s.On(kmsg.DescribeTransactions).Always().Fail(protocol.UnknownServerError)
		s.want(&Abort{Producer: &s.producer.ID, Hanging: true, Force: true}, "error: nothing was aborted")
		fault.End()
		s.must(s.commit())
		s.want(read("ledger", nil), "pending-0 plain-1")
	})
}
