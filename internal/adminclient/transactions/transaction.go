package transactions

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/show"
)

// The states of a transaction that is open. The first three are Kafka's.
const (
	Ongoing       = "Ongoing"
	PrepareCommit = "PrepareCommit" // It is committed, and its markers are being written.
	PrepareAbort  = "PrepareAbort"  // It is aborted, and its markers are being written.
	Hanging       = "Hanging"       // It is open in a partition, and no coordinator will end it.
	Unknown       = "Unknown"       // It is open in a partition, and its coordinator was not found.
)

// briefAge is the age below which an open transaction is the normal work of a transactional producer.
const briefAge = 3 * time.Second

// Transaction describes the current or last transaction of a producer. Unknown values are nil.
type Transaction struct {
	ID            string      `json:"transactional_id"` // "" in the states Hanging and Unknown
	State         string      `json:"state"`
	ProducerID    int64       `json:"producer_id,string"` // -1 if unknown; a float64 would round it
	ProducerEpoch int32       `json:"producer_epoch"`
	Coordinator   *int32      `json:"coordinator"`
	Started       *time.Time  `json:"started"`
	AgeSeconds    *float64    `json:"age_seconds"` // nil unless it is open
	TimeoutMillis *int32      `json:"timeout_ms"`
	Reason        string      `json:"reason,omitempty"` // why the state is Hanging or Unknown
	Partitions    []Partition `json:"partitions,omitempty"`

	forcible   bool  // It is Unknown only because the cluster has not said that its list of ids is complete.
	unguarded  bool  // It is an orphan, and some node may ignore admintag.MarkerCondition.
	incomplete error // In the plan of an abort, why some of its partitions may be missing.
}

// Partition is a partition that takes part in a transaction. Unknown values are nil.
type Partition struct {
	Topic       string     `json:"topic"`
	Partition   int32      `json:"partition"`
	FirstOffset *int64     `json:"first_offset"` // also nil if the transaction has no record here
	LastWrite   *time.Time `json:"last_write"`   // the timestamp that the producer gave its last record
	LastStable  *int64     `json:"last_stable_offset"`
	End         *int64     `json:"end"`

	open *openTransaction
}

// HeldBack returns the number of offsets that read_committed consumers cannot read before the transaction
// ends, or nil if that is unknown.
func (p Partition) HeldBack() *int64 {
	switch {
	case p.End == nil || p.LastStable == nil:
		return nil
	case *p.End == *p.LastStable:
		return new(int64)
	case p.FirstOffset == nil:
		return nil
	}
	return new(max(0, *p.End-max(*p.FirstOffset, *p.LastStable)))
}

// HeldBack returns the sum of Partition.HeldBack over the partitions where it is known, or nil if it is known
// nowhere.
func (t Transaction) HeldBack() (sum *int64) {
	for _, p := range t.Partitions {
		if held := p.HeldBack(); held != nil {
			sum = cmp.Or(sum, new(int64))
			*sum += *held
		}
	}
	return sum
}

// Topics returns the names of the transaction's topics, in order.
func (t Transaction) Topics() (names []string) {
	for _, p := range t.Partitions {
		if len(names) == 0 || names[len(names)-1] != p.Topic {
			names = append(names, p.Topic)
		}
	}
	return names
}

// IsOpen reports whether the transaction has yet to end in some partition.
func (t Transaction) IsOpen() bool {
	return t.State == Ongoing || t.State == PrepareCommit || t.State == PrepareAbort || t.IsOrphan()
}

// IsOrphan reports whether only partitions know the transaction.
func (t Transaction) IsOrphan() bool { return t.State == Hanging || t.State == Unknown }

// Brief reports whether the transaction is known to be so young that its producer is probably at work.
func (t Transaction) Brief() bool { return t.AgeSeconds != nil && *t.AgeSeconds < briefAge.Seconds() }

// Age formats how long the transaction has been open. It returns "" if that is unknown.
func (t Transaction) Age() string {
	if t.AgeSeconds == nil {
		return ""
	}
	return show.Time(time.Duration(*t.AgeSeconds * float64(time.Second)))
}

// Timeout formats the age at which the coordinator aborts the transaction. It returns "" if there is none.
func (t Transaction) Timeout() string {
	if t.TimeoutMillis == nil {
		return ""
	}
	return strings.TrimSuffix(show.Time(time.Duration(*t.TimeoutMillis)*time.Millisecond), " 0s")
}

// Phrase names an open transaction in words that are safe for a terminal, such as
// "open transaction job-7 (producer 4, open for 5s, timeout 10m)".
func (t Transaction) Phrase() string {
	switch {
	case t.State == Hanging:
		return fmt.Sprintf("hanging transaction of producer %d (no coordinator will end it)", t.ProducerID)
	case t.State == Unknown && t.ProducerID < 0:
		return fmt.Sprintf("open transaction of an unknown producer (%s)", show.Text(t.Reason))
	case t.State == Unknown:
		return fmt.Sprintf("open transaction of producer %d (%s)", t.ProducerID, show.Text(t.Reason))
	}
	ending := "timeout " + t.Timeout()
	switch t.State {
	case PrepareCommit:
		ending = "being committed"
	case PrepareAbort:
		ending = "being aborted"
	}
	return fmt.Sprintf("open transaction %s (producer %d, open for %s, %s)", show.Text(t.ID), t.ProducerID,
		cmp.Or(t.Age(), "an unknown time"), ending)
}

// arguments returns what selects the transaction on the command line of show and abort, or "" if nothing
// that can be pasted into a shell does.
func (t Transaction) arguments() string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	switch {
	case t.ProducerID < 0:
		return ""
	case t.ID == "" || t.ID[0] == '-' || strings.Trim(t.ID, plain) != "":
		return fmt.Sprintf("--producer %d", t.ProducerID) // Shells differ in how they quote.
	}
	return t.ID
}

// Command returns the command that tells more about the transaction.
func (t Transaction) Command() string {
	if arguments := t.arguments(); arguments != "" {
		return "chronik-server transaction show " + arguments
	}
	return listCommand
}

const listCommand = "chronik-server transaction list"
