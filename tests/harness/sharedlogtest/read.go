package sharedlogtest

import (
	"io"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ReadAll returns all batches from the log start to the high watermark.
func ReadAll(view *partitionlog.View) ([]byte, error) {
	return ReadFrom(view, view.Start())
}

// ReadFrom is like ReadAll, but begins with the batch that has an offset.
func ReadFrom(view *partitionlog.View, from protocol.Offset) ([]byte, error) {
	var all []byte
	for at := from; at < view.End(); {
		region, err := view.Read(at, 32<<10, true)
		if err != nil {
			return nil, err
		}
		data := make([]byte, region.Length)
		_, err = region.ReadAt(data, 0)
		region.Release()
		if err != nil {
			return nil, err
		}
		for len(data) > 0 { // the region may end in the middle of a batch
			header, ok := batch.PeekHeader(data)
			if !ok || header.Size > len(data) {
				break
			}
			all = append(all, data[:header.Size]...)
			at, data = batch.Batch(data).NextOffset(), data[header.Size:]
		}
		if region.Length == 0 {
			return nil, io.ErrUnexpectedEOF
		}
	}
	return all, nil
}
