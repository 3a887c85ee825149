//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These timestamps ask ListOffsets for the log start offset and the high watermark.
const earliest, latest = -2, -1

// sumOfOffsets adds up the offsets that a single node lists for the partitions of a topic.
func (s *system) sumOfOffsets(topic string, partitions int, timestamp int64) (sum int64, err error) {
	conn, err := dialRaw(s.addrs[0])
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	asked := kmsg.ListOffsetsRequestTopic{Topic: topic}
	for i := range int32(partitions) {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = i, timestamp
		asked.Partitions = append(asked.Partitions, p)
	}
	r := kmsg.NewPtrListOffsetsRequest()
	r.Version, r.Topics = 4, append(r.Topics, asked)
	response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
	if err := conn.roundTrip(r, response); err != nil {
		return 0, err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return 0, fmt.Errorf("list offsets of %s-%d: %w", topic, p.Partition, err)
			}
			sum += p.Offset
		}
	}
	return sum, nil
}

// awaitRecords waits until a single node serves all partitions of a topic, with so many records in total.
func (s *system) awaitRecords(ctx context.Context, topic string, partitions int, want int64) error {
	var last error
	err := poll(ctx, "records of "+topic, 2*time.Millisecond, func() (bool, error) {
		var got int64
		if got, last = s.sumOfOffsets(topic, partitions, latest); last == nil && got != want {
			last = fmt.Errorf("got %d records, want %d", got, want)
		}
		return last == nil, nil
	})
	return errors.Join(err, last)
}
