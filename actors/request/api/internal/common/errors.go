package common

import "github.com/chronik-go/chronik/protocol"

// ErrTimedOut is the error of the items that are unfinished when the deadline of a request passes.
var ErrTimedOut = &protocol.Error{Code: protocol.RequestTimedOut, Message: "The request timed out."}

// maxQuotedBytes limits how much of a client's text an error message repeats. A request contains a topic name
// once, but the response may have a message for each partition. No valid topic name is longer.
const maxQuotedBytes = 256

// Truncate shortens a text from a request to maxQuotedBytes, for use in an error message.
func Truncate(text string) string {
	if len(text) <= maxQuotedBytes {
		return text
	}
	return text[:maxQuotedBytes] + "..."
}
