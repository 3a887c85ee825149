package conn_test

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A connection can be seen, with its client and what went through it, as long as it is open.
func TestConnectionsCanBeSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		c := s.dial()
		ask := kmsg.NewPtrApiVersionsRequest()
		ask.Version, ask.ClientSoftwareName, ask.ClientSoftwareVersion = 3, "a-client", "1.2"
		c.send(ask)
		answer := make([]byte, 4)
		if _, err := io.ReadFull(c, answer); err != nil {
			t.Fatal(err)
		}
		s.Eventually(func() bool {
			conns := s.shared.Metrics.Connections()
			return len(conns) == 1 && conns[0].BytesOut > 0
		})
		got := s.shared.Metrics.Connections()[0]
		if got.Software != "a-client" || got.SoftwareVersion != "1.2" || got.ID != "tester" || got.Listener != "test" ||
			got.Address != c.LocalAddr().String() || got.Requests != 1 || got.BytesIn == 0 || got.Since.IsZero() {
			t.Errorf("got %+v", got)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		s.Eventually(func() bool { return len(s.shared.Metrics.Connections()) == 0 })
	})
}
