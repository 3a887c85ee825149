package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"
)

// TestDecompressReturnsAllOrAnError: data without records comes back whole from each codec, and is refused when it
// is longer than the caller wants, or cut off.
func TestDecompressReturnsAllOrAnError(t *testing.T) {
	plain := prose(300_000)
	for _, codec := range []Codec{NoCompression, Gzip, Snappy, LZ4, Zstd} {
		packed := compress(codec, 0, plain)
		if codec == NoCompression {
			packed = plain
		}
		got, err := Decompress(codec, packed, len(plain))
		if err != nil || !bytes.Equal(got, plain) {
			t.Errorf("%s: got %d bytes and %v, want %d", codec, len(got), err, len(plain))
		}
		if _, err := Decompress(codec, packed, len(plain)-1); !errors.Is(err, errTooLarge) {
			t.Errorf("%s, with a bound below: got %v, want %v", codec, err, errTooLarge)
		}
		if codec == NoCompression {
			continue
		}
		if got, err := Decompress(codec, packed[:len(packed)/2], len(plain)); err == nil {
			t.Errorf("%s, cut off: got %d bytes, want an error", codec, len(got))
		}
	}
}

func TestUnpackCountsRecordsAndHeadersAndRefusesTooMany(t *testing.T) {
	record := func(headers int) []byte {
		body := append(binary.AppendVarint([]byte{0, 0, 0, 1, 1}, int64(headers)), bytes.Repeat([]byte{0, 1}, headers)...)
		return append(binary.AppendVarint(nil, int64(len(body))), body...)
	}
	two := append(record(3), record(0)...)
	plain, memory, err := Unpack(Zstd, compress(Zstd, 0, two), 200)
	if want := len(two) + 2*200 + 3*headerBytes; err != nil || !bytes.Equal(plain, two) || memory != want {
		t.Errorf("got %x, %d bytes of memory and %v, want %x and %d", plain, memory, err, two, want)
	}
	if _, _, err := Unpack(Zstd, compress(Zstd, 0, record(20_000_000)), 200); !errors.Is(err, errMemory) {
		t.Errorf("20 million headers: got %v, want %v", err, errMemory)
	}
}
