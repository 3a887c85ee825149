package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Ask is a request about one transactional id. It is answered exactly once with coordinatorkit.Answered.
//
//	body                   result
//	transaction.Init       transaction.Producer
//	Add                    none, Code alone
//	Verify                 []protocol.Code, one for each partition; Code fails all
//	transaction.End        transaction.Producer, that of the next transaction
//	transaction.Terminate  transaction.NoProducer
//	Describe               Description
//	Hold, Release          Holder; these go to the coordinator itself and have no ID
type Ask struct {
	ID      string
	Body    any
	From    coordinatorkit.Connection
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request: the id has moved, or its coordinator is being rebuilt.
func (m Ask) Refuse(error) { m.Answer(protocol.NotCoordinator, nil) }

// Answer answers the request.
func (m Ask) Answer(code protocol.Code, result any) {
	m.ReplyTo.Tell(coordinatorkit.Answered{Token: m.Token, Code: code, Result: result})
}

// Add makes partitions part of a transaction.
type Add struct {
	Producer   transaction.Producer
	Partitions []transaction.TopicPartition
	TxnVersion int16 // transaction protocol version that the client uses
}

// Verify asks whether partitions are part of a transaction.
type Verify struct {
	Producer   transaction.Producer
	Partitions []transaction.TopicPartition
}

// Describe asks for everything about an id.
type Describe struct{}

// Description answers Describe.
type Description struct {
	Record   transaction.Record
	Unmarked []transaction.TopicPartition // partitions whose marker is not confirmed yet
}

// List asks for the ids of this coordinator that Keep selects. Answered with Listed.
type List struct {
	Keep    func(*Summary) bool // called in the coordinator's turn
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request: the list is empty, because another coordinator now lists these ids.
func (m List) Refuse(error) { m.ReplyTo.Tell(Listed{Token: m.Token, Partition: NoPartition}) }

// NoPartition is the partition of a Listed that lists no partition's ids.
const NoPartition = -1

// Listed answers List. Code is COORDINATOR_LOAD_IN_PROGRESS while the log is being read.
type Listed struct {
	Token     uint64
	Code      protocol.Code
	Partition int32 // of __transaction_state, or NoPartition
	IDs       []Summary
}

// IsReply implements kit.Reply.
func (Listed) IsReply() {}

// Summary is the entry of an id in a list.
type Summary struct {
	ID         string
	ProducerID int64
	State      transaction.State
	Started    int64 // start of the transaction in Unix milliseconds; -1 if there is none
}

// look triggers the check for timed-out transactions.
type look struct{}

// cleanup says that it is time to check for unused ids.
type cleanup struct{}

// again triggers the retries and timeouts that are due.
type again struct{}
