package controller

import (
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// checkDirectory rejects a broker that registers with another data directory than before, if accepting it
// would lose data that only one of the two directories has. An empty directory may be a new disk, or the
// mount point of a disk that is not mounted; there is no way to tell.
//
//	registered  comes with    sole replicas on the registered one  result
//	a           a                                                  accepted
//	a           b, empty      none                                 accepted: b replicates from the others
//	a           b, empty      some                                 rejected: mount a, or declare it lost
//	b           a, with data                                       rejected: continue with b, or empty a
//
// This function only counts replicas. The image does not know whether a replica is complete: it may still
// be catching up, or lag behind an unavailable one. So the replica states are checked first
// (QuorumCheck.CanReplaceDisk). That check is repeated if another broker has registered meanwhile, since
// that broker may have lost the data on which the result relies.
func checkDirectory(tail *image.Image, known *image.Broker, r RegisterBroker) error {
	if known == nil || known.Directory == r.Directory {
		return nil
	}
	alone := onlyOn(tail, r.ID)
	switch {
	case r.Empty && len(alone) == 0:
		return checkStillReplaceable(tail, r)
	case r.Empty:
		return DiskNeededError(r.ID, alone)
	case len(alone) > 0:
		return refuse(protocol.InvalidRegistration, "Broker %d went on with another data directory (%s) while "+
			"this one was away, and that one has the only copy of %s: start the broker there, run "+
			"chronik-server cluster add-replicas, and come back with this one then.",
			r.ID, image.TopicID(known.Directory), named(alone))
	}
	return DiskReplacedError(r.ID, image.TopicID(known.Directory))
}

// DiskReplacedError returns the error for a broker that is back on a data directory that has been replaced.
func DiskReplacedError(broker int32, by image.TopicID) error {
	return refuse(protocol.InvalidRegistration, "Broker %d went on with another data directory (%s) while "+
		"this one was away: start the broker there, or, if chronik-server cluster status knows of no partition "+
		"without a leader, empty this one to have it filled from the others.", broker, by)
}

// DiskNeededError returns the error for a broker with an empty data directory whose old directory may hold
// the last complete replica of the given partitions.
func DiskNeededError(broker int32, partitions []string) error {
	return refuse(protocol.InvalidRegistration, "Broker %d comes with an empty data directory, and the one "+
		"that it had has the only copy of %s: mount its disk and start it again. If that disk is lost for "+
		"good, run chronik-server cluster remove-node %d --force, and start it again then.",
		broker, named(partitions), broker)
}

// DiskUncheckedError returns the retriable error for a broker with an empty data directory that must wait
// until the brokers in waits have reported whether their replicas of the given partitions are complete.
func DiskUncheckedError(broker int32, partitions []string, waits []int32) error {
	return refuse(protocol.BrokerNotAvailable, "Broker %d comes with an empty data directory, and the one that "+
		"it had may have the only copy of %s, unless a broker has it that does not answer (%s): start that one "+
		"with its disk, or mount the one of broker %d. If all these disks are lost for good, stop these brokers, "+
		"run chronik-server cluster remove-node ID --force for each, %d first, and start them again then.",
		broker, named(partitions), numbersIn(waits), broker, broker)
}

func numbersIn(brokers []int32) string {
	texts := make([]string, len(brokers))
	for n, broker := range brokers {
		texts[n] = fmt.Sprint(broker)
	}
	return strings.Join(texts, ", ")
}

// checkStillReplaceable rejects a registration if another broker has registered since the disk replacement
// check.
func checkStillReplaceable(tail *image.Image, r RegisterBroker) error {
	for _, other := range tail.Brokers() {
		if r.CheckedVersion != 0 && other.ID != r.ID && other.Epoch > r.CheckedVersion {
			return refuse(protocol.BrokerNotAvailable, "Broker %d has registered since broker %d asked to go on "+
				"with an empty data directory.", other.ID, r.ID)
		}
	}
	return nil
}

// onlyOn returns the partitions whose only replica is on broker.
func onlyOn(tail *image.Image, broker int32) (alone []string) {
	for topic := range tail.Topics() {
		for _, p := range topic.Partitions {
			if held := p.Original(); len(held) == 1 && held[0].Broker() == broker {
				alone = append(alone, fmt.Sprintf("%s-%d", topic.Name, p.Index))
			}
		}
	}
	return alone
}

// maxNamed bounds the partitions or topics that a refusal names.
const maxNamed = 5

func named(partitions []string) string {
	if more := len(partitions) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more partitions", strings.Join(partitions[:maxNamed], ", "), more)
	}
	return strings.Join(partitions, ", ")
}
