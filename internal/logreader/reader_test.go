package logreader

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// fakeClient gives the same answer to every request, and keeps the requests.
type fakeClient struct {
	*kgo.Client // It is nil, and only makes the handles of brokers.
	response    kmsg.Response
	err         error
	requests    []kmsg.Request
}

func (c *fakeClient) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	c.requests = append(c.requests, request)
	return c.response, c.err
}

type answer = kmsg.FetchResponseTopicPartition

func answering(partitions ...answer) *fakeClient {
	return &fakeClient{response: &kmsg.FetchResponse{ThrottleMillis: 1000, Topics: []kmsg.FetchResponseTopic{{Partitions: partitions}}}}
}

func TestAFetchSendsItsLimitsAndReturnsTheBytesUnchanged(t *testing.T) {
	for options, want := range map[Options][4]int32{
		{MaxBytes: OneBatch}: {1, 0, 0, 0},
		{MaxBytes: 500, MaxWait: time.Second, Committed: true}: {500, 1, 1000, 1},
	} {
		leader := answering(answer{RecordBatches: []byte("not decoded")})
		fetched, err := Reader{leader, "orders", [16]byte{9}, 3}.Fetch(t.Context(), 42, options)
		if err != nil || string(fetched.RecordBatches) != "not decoded" {
			t.Errorf("%+v: got %q, %v", options, fetched.RecordBatches, err)
		}
		request := leader.requests[0].(*kmsg.FetchRequest)
		topic, partition := request.Topics[0], request.Topics[0].Partitions[0]
		got := [4]int32{request.MaxBytes, request.MinBytes, request.MaxWaitMillis, int32(request.IsolationLevel)}
		if got != want || request.SessionEpoch != -1 || topic.Topic != "orders" || topic.TopicID != [16]byte{9} ||
			partition.Partition != 3 || partition.FetchOffset != 42 || partition.PartitionMaxBytes != options.MaxBytes {
			t.Errorf("%+v: sent %+v", options, request)
		}
	}
}

func TestAnAnswerWithoutRecordsIsAnError(t *testing.T) {
	for want, leader := range map[error]*fakeClient{
		ErrEmpty:              answering(answer{HighWatermark: 9}),
		ErrNoPartition:        answering(),
		kerr.OffsetOutOfRange: answering(answer{ErrorCode: kerr.OffsetOutOfRange.Code}),
		kerr.UnknownTopicID:   {response: &kmsg.FetchResponse{ThrottleMillis: 1000, ErrorCode: kerr.UnknownTopicID.Code}},
		io.EOF:                {err: io.EOF},
	} {
		fetched, err := Reader{Leader: leader}.Fetch(t.Context(), 0, Options{})
		if !errors.Is(err, want) || leader.err == nil && fetched.Throttle != time.Second {
			t.Errorf("got %v and a throttle of %s, want %v", err, fetched.Throttle, want)
		}
		if code, refused := errors.AsType[*kerr.Error](want); refused && fetched.ErrorCode != code.Code {
			t.Errorf("got code %d, want %v", fetched.ErrorCode, want)
		}
	}
}

func TestRecordsAreThoseThatAConsumerGets(t *testing.T) {
	pair := func(offset protocol.Offset) batch.Batch {
		return batch.Build(batch.Options{BaseOffset: offset, Codec: batch.Gzip}, batch.Record{}, batch.Record{})
	}
	aborted := batch.Build(batch.Options{BaseOffset: 2, Transactional: true, Producer: &batch.Producer{ID: 7}}, batch.Record{})
	marker := batch.Build(batch.Options{
		BaseOffset: 3, Transactional: true, Control: true, Producer: &batch.Producer{ID: 7, Sequence: batch.NoSequence},
	}, batch.Marker(false, 0, 0))
	log := slices.Concat(pair(0), aborted, marker, pair(4))
	unknown := pair(2)
	unknown[16] = 9 // This is the magic byte.
	damaged := bytes.Clone(log)
	damaged[len(damaged)-1] ^= 1
	for name, test := range map[string]struct {
		batches          []byte
		committed, fails bool
		want             []int64
		next             int64
	}{
		"uncommitted":    {batches: log, want: []int64{1, 2, 4, 5}, next: 6},
		"committed":      {batches: log, committed: true, want: []int64{1, 4, 5}, next: 6},
		"only a marker":  {batches: marker, next: 4},
		"cut off":        {batches: log[:len(log)-1], want: []int64{1, 2}, next: 4},
		"damaged":        {batches: damaged, fails: true, want: []int64{1, 2}, next: 4},
		"unknown format": {batches: slices.Concat(pair(0), unknown), fails: true, want: []int64{1}, next: 2},
		"no whole batch": {batches: log[:30], fails: true, next: 1},
	} {
		leader := answering(answer{
			RecordBatches:       test.batches,
			AbortedTransactions: []kmsg.FetchResponseTopicPartitionAbortedTransaction{{ProducerID: 7, FirstOffset: 2}},
		})
		fetched, err := Reader{Leader: leader}.Fetch(t.Context(), 1, Options{Committed: test.committed})
		if err != nil {
			t.Fatal(err)
		}
		records, next, err := fetched.Records()
		var got []int64
		for _, record := range records {
			got = append(got, record.Offset)
		}
		if !slices.Equal(got, test.want) || next != test.next || (err != nil) != test.fails {
			t.Errorf("%s: got %v, next %d, %v; want %v, next %d", name, got, next, err, test.want, test.next)
		}
	}
}

func TestOnlyDeletedOffsetsAreSkipped(t *testing.T) {
	type listed = []kmsg.ListOffsetsResponseTopicPartition
	for _, test := range []struct {
		start listed
		want  int64
		err   error
	}{
		{listed{{Offset: 11}}, 11, nil},
		{listed{{Offset: 10}}, 10, kerr.OffsetOutOfRange},
		{listed{{Offset: 0}}, 10, kerr.OffsetOutOfRange},
		{listed{{Offset: 11, ErrorCode: kerr.NotLeaderForPartition.Code}}, 10, kerr.NotLeaderForPartition},
		{nil, 10, ErrNoPartition},
	} {
		leader := &fakeClient{response: &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Partitions: test.start}}}}
		got, err := Reader{Leader: leader, Partition: 3}.SkipDeleted(t.Context(), 10)
		asked := leader.requests[0].(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0]
		if got != test.want || !errors.Is(err, test.err) || asked.Timestamp != requests.LogStart || asked.Partition != 3 {
			t.Errorf("%+v: got %d, %v after asking for %+v", test, got, err, asked)
		}
	}
}
