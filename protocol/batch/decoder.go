package batch

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
)

// decoder decompresses the records of one batch and goes back to its pool afterwards. A Read that returns
// no bytes returns an error.
type decoder interface {
	io.Reader
	release()
}

// openDecoder returns a decoder for data; codec is one that compresses. Unless the data is being produced,
// the decoder also reads framings that Kafka refuses, since earlier releases have stored those.
func openDecoder(codec Codec, data []byte, produced bool, memory *allowance) (decoder, error) {
	switch codec {
	case Gzip:
		return openGzip(data)
	case Snappy:
		return openSnappy(data, produced, memory), nil
	case LZ4:
		return openLZ4(data, produced, memory)
	default:
		return openZstd(data, memory)
	}
}

type gzipDecoder struct {
	gzip.Reader
	source bytes.Reader
}

var gzips = sync.Pool{New: func() any { return new(gzipDecoder) }}

func openGzip(data []byte) (decoder, error) {
	d := gzips.Get().(*gzipDecoder)
	d.source.Reset(data)
	if err := d.Reset(&d.source); err != nil {
		d.release()
		return nil, err
	}
	return d, nil
}

func (d *gzipDecoder) release() {
	d.source.Reset(nil)
	gzips.Put(d)
}
