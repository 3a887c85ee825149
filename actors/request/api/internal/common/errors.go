package common

import "github.com/chronik-go/chronik/protocol"

// ErrTimedOut is the error of items that were not done when the time of a request was up.
var ErrTimedOut = &protocol.Error{Code: protocol.RequestTimedOut, Message: "The request timed out."}

// maxQuotedBytes bounds how much of a text a message repeats: one message comes with each partition of a topic,
// whose name a request has once. No topic has a longer name.
const maxQuotedBytes = 256

// Truncate returns a text as messages have it.
func Truncate(text string) string {
	if len(text) <= maxQuotedBytes {
		return text
	}
	return text[:maxQuotedBytes] + "..."
}
