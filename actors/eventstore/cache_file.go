package eventstore

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"os"
)

// sealBytes is what AES-GCM adds to a block.
const sealBytes = 16

// cacheFile is a ring buffer in a temporary file, which the first write creates. Its blocks are encrypted
// with a key that only this process has, because the directory may be less protected than the broker's disks.
// The encryption also detects damage.
type cacheFile struct {
	dir   string
	limit int64 // the largest size of the file

	file   *os.File
	linked bool // The file still has a name, because the system cannot remove an open file.
	cipher cipher.AEAD
	end    int64 // the position of the next write
}

// extent locates a block. Positions only grow, and are taken modulo the limit in the file.
type extent struct{ position, length int64 }

func (f *cacheFile) fits(data []byte) bool { return int64(len(data))+sealBytes <= f.limit }

func (f *cacheFile) overwritten(e extent) bool { return e.position < f.end-f.limit }

func (f *cacheFile) write(data []byte) (extent, error) {
	if f.file == nil {
		if err := f.create(); err != nil {
			return extent{}, err
		}
	}
	e := extent{f.end, int64(len(data)) + sealBytes}
	if rest := f.limit - f.end%f.limit; e.length > rest {
		e.position += rest
	}
	f.end = e.position + e.length // Even a write that fails uses up its nonce.
	_, err := f.file.WriteAt(f.cipher.Seal(nil, e.nonce(), data, nil), e.position%f.limit)
	return e, err
}

func (f *cacheFile) read(e extent) ([]byte, error) {
	sealed := make([]byte, e.length)
	if _, err := f.file.ReadAt(sealed, e.position%f.limit); err != nil {
		return nil, err
	}
	return f.cipher.Open(sealed[:0], e.nonce(), sealed, nil)
}

func (e extent) nonce() []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(e.position))
}

func (f *cacheFile) create() error {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // It never fails.
	block, err := aes.NewCipher(key)
	if err != nil {
		return err
	}
	if f.cipher, err = cipher.NewGCM(block); err != nil {
		return err
	}
	if f.file, err = os.CreateTemp(f.dir, "eventstore-cache-"); err != nil {
		return err
	}
	f.linked = os.Remove(f.file.Name()) != nil // Without a name, the file does not outlast a crash.
	return nil
}

// close deletes the file. No block fits afterwards.
func (f *cacheFile) close() error {
	f.limit = 0
	if f.file == nil {
		return nil
	}
	err := f.file.Close()
	if f.linked {
		err = errors.Join(err, os.Remove(f.file.Name()))
	}
	return err
}
