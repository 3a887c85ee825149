package deadletter

import (
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const topic = "0123456789abcdef"
	records := batch.Build(batch.Options{}, batch.Record{Value: []byte("v")})
	linktest.Golden(t, appendMethod, 9, appendRequest{[16]byte([]byte(topic)), 3, records},
		topic+"\x00\x00\x00\x03"+string(records), link.None{}, "")
}
