package records

import (
	"bytes"
	"compress/gzip"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A broker applies max.message.bytes to the compressed batch, and franz-go applies its own limit before it
// compresses. So a record that fits only when it is compressed goes through a second client, which has a high
// limit and gets one record at a time.

// batchHeaderBytes is the part of a batch that is not compressed.
const batchHeaderBytes = 61

// plainBatchBytes returns the size of an uncompressed batch that has only this record.
func plainBatchBytes(record *kgo.Record) int {
	length := func(bytes int) int { return kbin.VarintLen(int32(bytes)) + bytes }
	body := 3 + length(len(record.Key)) + length(len(record.Value)) + kbin.VarintLen(int32(len(record.Headers)))
	for _, header := range record.Headers {
		body += length(len(header.Key)) + length(len(header.Value))
	}
	return batchHeaderBytes + length(body)
}

// fitter compresses a batch with the first codec that makes it fit the topic.
type fitter struct {
	to          *target
	compressors []kgo.Compressor
}

// newFitter tries the preferred codec first, and the slow ones that compress best last.
func newFitter(to *target, preferred kgo.CompressionCodec) (*fitter, error) {
	const bestZstd = 4 // This is SpeedBestCompression of the library that franz-go uses.
	f := &fitter{to: to}
	for _, codec := range []kgo.CompressionCodec{
		preferred, kgo.ZstdCompression(), kgo.GzipCompression().WithLevel(gzip.BestCompression),
		kgo.ZstdCompression().WithLevel(bestZstd),
	} {
		compressor, err := kgo.DefaultCompressor(codec)
		if err != nil {
			return nil, err
		}
		if compressor != nil {
			f.compressors = append(f.compressors, compressor)
		}
	}
	return f, nil
}

// Compress implements kgo.Compressor. If no codec makes the batch fit, the result is that of the last.
func (f *fitter) Compress(into *bytes.Buffer, plain []byte, flags ...kgo.CompressFlag,
) (packed []byte, codec kgo.CompressionCodecType) {
	for _, compressor := range f.compressors {
		into.Reset()
		if packed, codec = compressor.Compress(into, plain, flags...); f.isSmall(packed, codec) {
			break
		}
	}
	return packed, codec
}

func (f *fitter) isSmall(packed []byte, codec kgo.CompressionCodecType) bool {
	return codec > kgo.CodecNone && batchHeaderBytes+len(packed) <= f.to.maxMessageBytes
}

// fits estimates whether a record can be written. It leaves out the few bytes of lengths, so that the broker
// decides the close cases.
func (f *fitter) fits(record *kgo.Record) bool {
	plain := append(bytes.Clone(record.Key), record.Value...)
	for _, header := range record.Headers {
		plain = append(append(plain, header.Key...), header.Value...)
	}
	return f.isSmall(f.Compress(new(bytes.Buffer), plain))
}

// sendLarge produces a record in a batch of its own. It waits for the records before it and for its own
// acknowledgement, since the two clients know nothing of each other's order. The caller holds p.sending.
func (p *producer) sendLarge(record *kgo.Record) {
	if !p.flush() {
		p.onProduced(record, errStopped)
		return
	}
	client, err := p.largeClient()
	if err == nil {
		p.isSendingLarge.Store(true)
		defer p.isSendingLarge.Store(false)
		client.Produce(p.alive, record, p.onProduced)
		err = client.Flush(p.alive) // Unlike ProduceSync, it ends with its context.
	}
	if err != nil {
		p.onProduced(record, err)
	}
}
