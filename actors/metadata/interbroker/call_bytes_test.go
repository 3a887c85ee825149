package interbroker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	request := &protocol.Request{Body: &kmsg.DeleteGroupsRequest{Version: 1, Groups: []string{"g"}}}
	linktest.Golden(t, kafkaMethod, 4,
		request, "\x00\x2a\x00\x01\x00\x00\x00\x00\xff\xff\x00\x00\x00\x01\x00\x01g", []byte("frame"), "frame")
}
