package refetch

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const topic = "0123456789abcdef"
	linktest.Golden(t, readMethod, 12, request{version, [16]byte([]byte(topic)), 3, 9, 256},
		"\x01"+topic+"\x00\x00\x00\x03\x00\x00\x00\x00\x00\x00\x00\x09\x00\x00\x01\x00", []byte("batch"), "batch")
}
