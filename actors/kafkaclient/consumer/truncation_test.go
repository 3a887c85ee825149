package consumer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// logCluster serves one log, with Chronik's rules for leader epochs. The value of a record is its epoch.
type logCluster struct {
	fakeCluster
	log     []int32 // the leader epoch of each offset
	damaged int64   // the offset of a batch with a wrong checksum
	commit  kmsg.OffsetCommitRequestTopicPartition

	consumed map[int64]int32
	events   []kafkaclient.MemberEvent
	stalled  error
}

// epochsOf returns a log with ten records for each of the epochs.
func epochsOf(epochs ...int32) (log []int32) {
	for _, epoch := range epochs {
		log = append(log, slices.Repeat([]int32{epoch}, 10)...)
	}
	return log
}

func newLogCluster(t *testing.T, leaderEpoch int32, log []int32) *logCluster {
	l := &logCluster{log: log, damaged: noOffset, consumed: map[int64]int32{}}
	l.Seeded, l.epoch, l.commit.Offset = kittest.NewSeeded(t, 1), leaderEpoch, noOffset
	return l
}

func (l *logCluster) run() {
	child := kit.Func(func(c *kit.Context) {
		if b, is := c.Message().(Batch); is {
			for _, r := range b.Records {
				l.consumed[r.Offset] = int32(r.Value[0])
			}
			c.Parent().Tell(b.Done())
		}
	})
	root := kit.Func(func(c *kit.Context) {
		switch m := c.Message().(type) {
		case kit.Started:
			c.Spawn("member", Spec(Options{
				Transport: l, Log: new(zerolog.Nop()), Group: "billing", Topics: []string{"orders"}, MaxRecords: 7,
				Child: func(kafkaclient.Partition) kit.Spec { return kit.Spec{New: func() kit.Actor { return child }} },
			}))
		case kafkaclient.MemberEvent:
			l.events = append(l.events, m)
		case kafkaclient.Stalled:
			l.stalled = m.Err
		}
	})
	l.System.Spawn("root", kit.Spec{New: func() kit.Actor { return root }})
	l.Advance(time.Minute)
}

func (l *logCluster) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	l.Clock.AfterFunc(100*time.Millisecond, func() { done(l.serve(call.Request), nil) })
}

func (l *logCluster) serve(request kmsg.Request) kmsg.Response {
	switch r := request.(type) {
	case *kmsg.OffsetCommitRequest:
		l.commit = r.Topics[0].Partitions[0]
	case *kmsg.OffsetFetchRequest:
		response := l.respond(r).(*kmsg.OffsetFetchResponse)
		p := &response.Groups[0].Topics[0].Partitions[0]
		p.Offset, p.LeaderEpoch, p.Metadata = l.commit.Offset, l.commit.LeaderEpoch, l.commit.Metadata
		return response
	case *kmsg.FetchRequest:
		p := l.fetch(r.Topics[0].Partitions[0])
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
			{TopicID: [16]byte{1}, Partitions: []kmsg.FetchResponseTopicPartition{p}},
		}}
	case *kmsg.ListOffsetsRequest:
		p := kmsg.ListOffsetsResponseTopicPartition{LeaderEpoch: l.log[0]}
		if r.Topics[0].Partitions[0].Timestamp == requests.LogEnd {
			p.Offset, p.LeaderEpoch = int64(len(l.log)), l.epoch
		}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{
			{Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}},
		}}
	case *kmsg.OffsetForLeaderEpochRequest:
		p := kmsg.OffsetForLeaderEpochResponseTopicPartition{LeaderEpoch: noEpoch, EndOffset: noOffset}
		if asked := r.Topics[0].Partitions[0].LeaderEpoch; asked <= l.epoch {
			p.LeaderEpoch, p.EndOffset = l.epochEnd(asked)
		}
		return &kmsg.OffsetForLeaderEpochResponse{Topics: []kmsg.OffsetForLeaderEpochResponseTopic{
			{Partitions: []kmsg.OffsetForLeaderEpochResponseTopicPartition{p}},
		}}
	}
	return l.respond(request)
}

func (l *logCluster) epochEnd(asked int32) (int32, int64) {
	end, _ := slices.BinarySearch(l.log, asked+1)
	if end == 0 {
		return asked, int64(len(l.log))
	}
	return l.log[end-1], int64(end)
}

func (l *logCluster) fetch(asked kmsg.FetchRequestTopicPartition) kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchResponseTopicPartition()
	epoch, end := l.epochEnd(asked.LastFetchedEpoch)
	switch {
	case asked.CurrentLeaderEpoch != l.epoch:
		p.ErrorCode = int16(protocol.FencedLeaderEpoch)
	case asked.LastFetchedEpoch > l.log[len(l.log)-1]:
		p.ErrorCode = int16(protocol.OffsetOutOfRange)
	case asked.LastFetchedEpoch != noEpoch && (epoch < asked.LastFetchedEpoch || end < asked.FetchOffset):
		p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = epoch, end
	case asked.FetchOffset > int64(len(l.log)):
		p.ErrorCode = int16(protocol.OffsetOutOfRange)
	default:
		for offset := asked.FetchOffset; offset < int64(len(l.log)); offset++ {
			b := batch.Build(batch.Options{}, batch.Record{Value: []byte{byte(l.log[offset])}})
			if b.Stamp(protocol.Offset(offset), protocol.LeaderEpoch(l.log[offset])); offset == l.damaged {
				b[len(b)-1]++
			}
			p.RecordBatches = append(p.RecordBatches, b...)
		}
	}
	return p
}

// expect checks that the whole log is consumed and committed, and the offsets of the RecordsLost events.
func (l *logCluster) expect(t *testing.T, lostAt ...int64) {
	t.Helper()
	for offset, epoch := range l.log {
		if got := l.consumed[int64(offset)]; got != epoch {
			t.Fatalf("offset %d: consumed the record of epoch %d, want that of epoch %d", offset, got, epoch)
		}
	}
	if l.commit.Offset != int64(len(l.log)) || l.commit.LeaderEpoch != l.log[len(l.log)-1] {
		t.Errorf("committed offset %d in epoch %d, want the end of the log", l.commit.Offset, l.commit.LeaderEpoch)
	}
	var got []int64
	for _, event := range l.events {
		if event.Kind == kafkaclient.RecordsLost {
			got = append(got, event.Offset)
		}
	}
	if !slices.Equal(got, lostAt) {
		t.Errorf("got lost records at the offsets %v, want %v", got, lostAt)
	}
}

// KIP-320: a consumer finds the offset from which the leader's log differs from what it has fetched.
func TestTruncationIsReportedAndSkipsNoRecord(t *testing.T) {
	for name, test := range map[string]struct {
		after  []int32
		lostAt []int64
	}{
		"a clean election":            {epochsOf(1, 2, 2, 5), nil},
		"grown past the position":     {epochsOf(1, 2, 5, 5, 5), []int64{20}},
		"shorter than the position":   {epochsOf(1, 2), []int64{20}},
		"without the last epoch":      {epochsOf(1), []int64{10}},
		"an earlier epoch has grown":  {epochsOf(1, 1, 1, 1), []int64{10}},
		"without any earlier records": {epochsOf(5, 5, 5, 5), []int64{0}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogCluster(t, 2, epochsOf(1, 2, 2))
			l.run()
			l.expect(t)
			l.epoch, l.log = 5, test.after
			l.Advance(time.Minute)
			l.expect(t, test.lostAt...)
		})
	}
}

func TestTruncationWhileNoMemberRunsIsFoundByTheCommittedEpoch(t *testing.T) {
	before := newLogCluster(t, 2, epochsOf(1, 2, 2))
	before.run()
	l := newLogCluster(t, 5, epochsOf(1, 2, 5, 5))
	l.commit, l.consumed = before.commit, before.consumed
	l.run()
	l.expect(t, 20)
}

func TestOnlyAMembersOwnCommitIsCheckedForItsTopicAndEpoch(t *testing.T) {
	here := origin{"east", [16]byte{1}}
	for name, test := range map[string]struct {
		metadata  *string
		want      position
		recreated bool
	}{
		"own":             {here.metadata(9), position{9, 3}, false},
		"earlier topic":   {origin{"east", [16]byte{2}}.metadata(9), noPosition, true},
		"another cluster": {origin{"west", [16]byte{2}}.metadata(9), position{9, noEpoch}, false},
		"moved by a tool": {here.metadata(4), position{9, noEpoch}, false},
		"another client":  {new("chronik/1 9"), position{9, noEpoch}, false},
		"no metadata":     {nil, position{9, noEpoch}, false},
	} {
		if got, recreated := here.resume(9, 3, test.metadata); got != test.want || recreated != test.recreated {
			t.Errorf("%s: got %v and %v, want %v and %v", name, got, recreated, test.want, test.recreated)
		}
	}
}

func TestDamagedBatchStallsItsPartitionUntilItIsRepaired(t *testing.T) {
	l := newLogCluster(t, 1, epochsOf(1, 1))
	l.damaged = 12
	l.run()
	if l.Advance(time.Minute); l.commit.Offset != 12 || l.stalled == nil ||
		!strings.Contains(l.stalled.Error(), "offset 12 is damaged") {
		t.Fatalf("got the offset %d and the stall %v, want a stall at the damaged batch", l.commit.Offset, l.stalled)
	}
	l.damaged = noOffset
	if l.Advance(time.Minute); l.stalled != nil {
		t.Errorf("still stalled: %v", l.stalled)
	}
	l.expect(t)
}
