package memnet

import (
	"io"
	"strconv"
	"testing"
	"time"
)

// BenchmarkRoundTrip echoes frames, with a new deadline for each as a Kafka client sets it.
func BenchmarkRoundTrip(b *testing.B) {
	for _, size := range []int{100, 16 << 10, 1 << 20} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			client, server := Pipe("a:1", "b:1")
			defer client.Close()
			go func() {
				for frame := make([]byte, size); ; {
					if _, err := io.ReadFull(server, frame); err != nil {
						return
					}
					_, _ = server.Write(frame)
				}
			}()
			frame := make([]byte, size)
			b.ReportAllocs()
			for b.Loop() {
				_ = client.SetDeadline(time.Now().Add(time.Minute))
				_, _ = client.Write(frame)
				if _, err := io.ReadFull(client, frame); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
