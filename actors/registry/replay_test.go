package registry

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

func TestAReplayAdmitsCompactionOnlyInTheLogThatItBeganWith(t *testing.T) {
	for _, test := range []struct {
		node            int32
		next            protocol.Offset
		compacted, want bool
	}{
		{1, 5, true, true}, {1, 10, true, false}, {2, 5, true, false}, {2, 5, false, true}, {1, 10, false, true},
	} {
		r := newReplay(0)
		if !r.admit(1, response{responseHeader: responseHeader{End: 10, Compacted: true}}) {
			t.Fatal("the first read was refused")
		}
		r.next = test.next
		if got := r.admit(test.node, response{responseHeader: responseHeader{End: 20, Compacted: test.compacted}}); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestATruncatedOrNewerResponseIsAnError(t *testing.T) {
	body := encode(frame[responseHeader]{header: responseHeader{End: 7}})
	for size := range len(body) {
		if responseOf(link.Returned{Body: body[:size]}).err == nil {
			t.Errorf("got no error for %d of %d bytes", size, len(body))
		}
	}
	if body[0]++; responseOf(link.Returned{Body: body}).err == nil {
		t.Error("got no error for an unknown version")
	}
}
