package conn_test

import (
	"bytes"
	"encoding/binary"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// notes keeps the lines of a log about refused and closed connections.
type notes struct {
	mu    sync.Mutex
	lines []string
}

func (n *notes) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("client connection refused or closed")) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.lines = append(n.lines, string(line))
	}
	return len(line), nil
}

func (n *notes) all() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return append([]string(nil), n.lines...)
}

// TestWhoIsTurnedAwayLeavesOneLineThatSaysWhy has each kind happen three times.
func TestWhoIsTurnedAwayLeavesOneLineThatSaysWhy(t *testing.T) {
	const stall = 50 * time.Millisecond
	version := binary.BigEndian.AppendUint32(nil, 10)
	version = append(version, 0, byte(kmsg.Metadata), 0, 99, 0, 0, 0, 1, 0xff, 0xff)
	names := kmsg.NewPtrMetadataRequest()
	names.Version = 8
	names.Topics = make([]kmsg.MetadataRequestTopic, 10_000)
	for i := range names.Topics {
		names.Topics[i].Topic = new("")
	}
	for name, one := range map[string]struct {
		settings conn.Settings
		send     func(c *client)
		reason   string // parts of the line
	}{
		"another protocol": {conn.Settings{}, func(c *client) {
			_, _ = c.Write([]byte("GET / HTTP/1.1\r\n\r\n"))
		}, "GET"},
		"too large": {conn.Settings{MaxRequestBytes: 1000}, func(c *client) {
			_, _ = c.Write([]byte{0, 1, 0, 0})
		}, "larger than the limit of 1000"},
		"unknown version": {conn.Settings{}, func(c *client) { _, _ = c.Write(version) }, "99"},
		"stalls": {conn.Settings{MaxStall: stall}, func(c *client) {
			_, _ = c.Write([]byte{0, 0, 3, 0, 0, 3})
		}, "stopped in the middle of a request"},
		"acks=0 to nowhere": {conn.Settings{}, func(c *client) {
			c.send(produceOf(9, 0, "nowhere", 0, batchOf("lost")))
		}, "UNKNOWN_TOPIC_OR_PARTITION"},
		"a huge answer": {conn.Settings{MaxAnswerBytes: 1 << 20}, func(c *client) { c.send(names) },
			"takes more memory than there is"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log notes
				s := serveLogging(t, vfs.NewMem(), one.settings, zerolog.New(&log))
				for range 3 {
					c := s.dial()
					one.send(c)
					c.expectEnd()
				}
				s.Eventually(func() bool { return s.shared.Metrics.Open() == 0 })
				if lines := log.all(); len(lines) != 1 || !strings.Contains(lines[0], one.reason) {
					t.Errorf("got %q, want one line with %q", lines, one.reason)
				}
			})
		})
	}
}
