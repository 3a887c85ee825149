package admintag

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The tagged fields that make the abort of a transaction by an operator safe. Their values are lists of
// big-endian int64.
const (
	abortTag    = tag + 2
	markerTag   = tag + 3
	coverageTag = tag + 4
)

// Abort turns an InitProducerId request into the abort of one transaction: that of the request's producer id
// and epoch which began at Started. The request must have a timeout of 0, so that a broker that ignores the
// tag answers INVALID_TRANSACTION_TIMEOUT and changes nothing.
type Abort struct {
	Started int64 // Unix milliseconds, as DescribeTransactions reports them
}

// AddTo adds the abort to the tagged fields of a request.
func (a Abort) AddTo(tags *kmsg.Tags) { setNumbers(tags, abortTag, a.Started) }

// FindAbort returns the abort in the tagged fields of a request.
func FindAbort(tags *kmsg.Tags) (abort Abort, found bool) {
	if numbers := findNumbers(tags, abortTag); len(numbers) >= 1 {
		return Abort{numbers[0]}, true
	}
	return Abort{}, false
}

// MarkerCondition makes a WriteTxnMarkers request conditional. A partition writes a marker only if
// DescribeProducers would still report these values for the producer, and otherwise answers
// INVALID_TXN_STATE.
type MarkerCondition struct {
	FirstOffset   int64
	LastSequence  int32
	LastTimestamp int64
}

// AddTo adds the condition to the tagged fields of a request.
func (c MarkerCondition) AddTo(tags *kmsg.Tags) {
	setNumbers(tags, markerTag, c.FirstOffset, int64(c.LastSequence), c.LastTimestamp)
}

// FindMarkerCondition returns the condition in the tagged fields of a request.
func FindMarkerCondition(tags *kmsg.Tags) (condition MarkerCondition, found bool) {
	if numbers := findNumbers(tags, markerTag); len(numbers) >= 3 {
		return MarkerCondition{numbers[0], int32(numbers[1]), numbers[2]}, true
	}
	return MarkerCondition{}, false
}

// Coverage says how complete a ListTransactions response is. Without it, a transactional id that is missing
// from the responses of all brokers may yet exist: its partition may lack a leader, or ACLs may hide it.
type Coverage struct {
	Hidden     bool    // ids that match the filters are left out, because the user may not describe them
	Total      int     // the number of partitions of __transaction_state
	Partitions []int32 // those whose ids the response lists
}

// AddTo adds the coverage to the tagged fields of a message. In a request, the zero value asks for it.
func (c Coverage) AddTo(tags *kmsg.Tags) {
	numbers := []int64{0, int64(c.Total)}
	if c.Hidden {
		numbers[0] = 1
	}
	for _, partition := range c.Partitions {
		numbers = append(numbers, int64(partition))
	}
	setNumbers(tags, coverageTag, numbers...)
}

// FindCoverage returns the coverage in the tagged fields of a message.
func FindCoverage(tags *kmsg.Tags) (coverage Coverage, found bool) {
	numbers := findNumbers(tags, coverageTag)
	if len(numbers) < 2 {
		return Coverage{}, false
	}
	coverage = Coverage{Hidden: numbers[0] != 0, Total: int(numbers[1])}
	for _, partition := range numbers[2:] {
		coverage.Partitions = append(coverage.Partitions, int32(partition))
	}
	return coverage, true
}

func setNumbers(tags *kmsg.Tags, key uint32, numbers ...int64) {
	var value []byte
	for _, number := range numbers {
		value = binary.BigEndian.AppendUint64(value, uint64(number))
	}
	tags.Set(key, value)
}

func findNumbers(tags *kmsg.Tags, key uint32) (numbers []int64) {
	tags.Each(func(number uint32, value []byte) {
		for ; number == key && len(value) >= 8; value = value[8:] {
			numbers = append(numbers, int64(binary.BigEndian.Uint64(value)))
		}
	})
	return numbers
}
