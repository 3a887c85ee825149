package producer

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
)

// Options configures a producer. The zero value has the defaults.
type Options struct {
	// BufferBytes bounds the unacknowledged records. The default is 64 MiB. A partition gets at most half of
	// what the others leave free, so that an offline partition does not stop the others.
	BufferBytes int
	// Timeout is how long a record is retried, like delivery.timeout.ms. The default is 2 minutes.
	Timeout time.Duration
	// Compression is "none" (the default), "gzip", "snappy", "lz4" or "zstd".
	Compression string
}

const (
	defaultBufferBytes = 64 << 20
	defaultTimeout     = 2 * time.Minute
)

// Validate returns an error that names the first invalid option.
func (o Options) Validate() error {
	if o.BufferBytes < 0 || o.Timeout < 0 {
		return fmt.Errorf("producer: BufferBytes %d and Timeout %v must not be negative", o.BufferBytes, o.Timeout)
	}
	if _, known := o.codec(); !known {
		return fmt.Errorf("producer: Compression is %q; use none, gzip, snappy, lz4 or zstd", o.Compression)
	}
	return nil
}

func (o Options) codec() (codec batch.Codec, known bool) {
	codec, known = map[string]batch.Codec{
		"": batch.NoCompression, "none": batch.NoCompression, "gzip": batch.Gzip, "snappy": batch.Snappy,
		"lz4": batch.LZ4, "zstd": batch.Zstd,
	}[strings.ToLower(strings.TrimSpace(o.Compression))]
	return codec, known
}
