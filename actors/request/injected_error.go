package request

import "github.com/chronik-go/chronik/protocol"

// Partition names a partition as a request does, by the name or by the id of its topic.
type Partition struct {
	Topic   string
	TopicID [16]byte
	Index   int32
}

// InjectedError is an error that a test has asked for. The actors of fetch sessions and share sessions apply
// it themselves, since their responses have partitions that the request does not name.
type InjectedError struct {
	Code   protocol.Code
	After  bool // The partitions are served, and then get the error.
	Covers func(Partition) bool
}

// For returns the code of a partition, which is None if the error does not cover it or e is nil.
func (e *InjectedError) For(p Partition) protocol.Code {
	if e == nil || !e.Covers(p) {
		return protocol.None
	}
	return e.Code
}
