//go:build linux

package main

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	commitVersion      = 8 // the last but one that names topics; its answers are flexible
	coordinatorVersion = 4
	// pollInterval is how often a coordinator that loads is asked again.
	pollInterval = 5 * time.Millisecond
	patience     = time.Minute
)

// commit keeps one offset commit in flight on each connection, each for a group of its own that has no
// members: what is measured is the way of a commit through the coordinator, the log and back.
func commit(t task) (any, error) {
	return keepInFlight(t, func(i int, s *socket) ([]byte, error) {
		group := fmt.Sprintf("bench-%d", i)
		if err := awaitCoordinator(s, group); err != nil {
			return nil, err
		}
		frame := commitFrame(group, t.topic, i%t.partitions)
		return frame, committed(s, frame)
	})
}

// awaitCoordinator repeats FindCoordinator until the group has a coordinator.
func awaitCoordinator(s *socket, group string) error {
	r := kmsg.NewPtrFindCoordinatorRequest()
	r.Version, r.CoordinatorKeys = coordinatorVersion, []string{group}
	return retry(s, frameOf(r), func(reply []byte) (int16, error) {
		response := kmsg.NewPtrFindCoordinatorResponse()
		response.Version = coordinatorVersion
		if err := response.ReadFrom(reply); err != nil {
			return 0, fmt.Errorf("find coordinator: %w", err)
		}
		return response.Coordinators[0].ErrorCode, nil
	})
}

func committed(s *socket, frame []byte) error {
	return retry(s, frame, func(reply []byte) (int16, error) {
		response := kmsg.NewPtrOffsetCommitResponse()
		response.Version = commitVersion
		if err := response.ReadFrom(reply); err != nil {
			return 0, fmt.Errorf("offset commit: %w", err)
		}
		return response.Topics[0].Partitions[0].ErrorCode, nil
	})
}

// retry repeats a request until its answer carries no error.
func retry(s *socket, frame []byte, code func(reply []byte) (int16, error)) error {
	look := time.NewTicker(pollInterval)
	defer look.Stop()
	for begun := time.Now(); ; <-look.C {
		reply, err := s.roundTrip(frame)
		if err != nil {
			return err
		}
		got, err := code(reply[5:]) // correlation id, no tags
		if err != nil || got == 0 {
			return err
		}
		if time.Since(begun) > patience {
			return fmt.Errorf("error code %d for %s", got, patience)
		}
	}
}

// commitFrame commits the same offset each time.
func commitFrame(group, topic string, partition int) []byte {
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Version, r.Group, r.Generation = commitVersion, group, -1
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = topic
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset = int32(partition), 1
	t.Partitions = append(t.Partitions, p)
	r.Topics = append(r.Topics, t)
	return frameOf(r)
}
