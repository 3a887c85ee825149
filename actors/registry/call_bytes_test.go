package registry

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const zeros = "\x00\x00\x00\x00\x00\x00\x00"
	linktest.Golden(t, logMethod, 13,
		frame[requestHeader]{requestHeader{opAppend, Position{Group: 5, Next: 6}}, []byte("batch")},
		"\x01\x03"+zeros+"\x05"+zeros+"\x06batch",
		frame[responseHeader]{responseHeader{Start: 1, End: 9, Next: 4, Compacted: true}, []byte("batches")},
		"\x01"+zeros+"\x01"+zeros+"\x09"+zeros+"\x04\x01\x00\x00batches")
}
