package conn_test

import (
	"crypto/tls"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// BenchmarkTLS has what the benchmarks of plain connections have. The client's share of the encryption is in
// the time.
func BenchmarkTLS(b *testing.B) {
	serve := func(b *testing.B, size int) (*server, *client) {
		s, config := serveTLS(b, loopback(), vfs.OS(), conn.Settings{})
		s.CreateTopic("orders", 1, nil)
		s.Append("orders", 0, string(make([]byte, size)))
		config.MinVersion = tls.VersionTLS13
		return s, s.dial().secure(config)
	}
	versions := kmsg.NewPtrApiVersionsRequest()
	versions.Version = 2
	for _, one := range []struct {
		name    string
		request kmsg.Request
		size    int
	}{
		{"ApiVersions", versions, 1},
		{"produce 1KB", produceOf(9, -1, "orders", 0, batchOf(string(make([]byte, 1000)))), 1},
		{"produce 1MB", produceOf(9, -1, "orders", 0, batchOf(string(make([]byte, 1000_000)))), 1},
		{"fetch 1KB", fetchOf(12, "orders", 0, 0), 1000},
		{"fetch 1MB", fetchOf(12, "orders", 0, 0), 1000_000},
	} {
		b.Run(one.name, func(b *testing.B) {
			_, c := serve(b, one.size)
			exchange(b, c, one.request, 2)
			if one.size > 1 {
				b.SetBytes(int64(one.size))
			}
		})
	}
}
