package agebucket

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/chronik-go/chronik/storage/bucket"
)

var errSource = errors.New("what is to be stored does not match its checksum")

// sealer is the encrypted form of a body. An upload needs its MD5 in advance, so digest makes a first pass.
// ReadAt seals each chunk once more, and thereby needs the memory of only one.
type sealer struct {
	payload
	plain bucket.Body
	tags  [][tagBytes]byte // of the first pass

	mu     sync.Mutex
	number int64 // of the chunk in sealed
	sealed []byte
}

// read puts the plain content of a chunk at the start of buffer.
func (s *sealer) read(buffer []byte, chunk int64) ([]byte, error) {
	plain := buffer[:min(chunkBytes, s.size-chunk*chunkBytes)]
	if len(plain) == 0 {
		return plain, nil
	}
	if n, err := s.plain.ReadAt(plain, chunk*chunkBytes); n < len(plain) {
		return nil, fmt.Errorf("read what is to be stored: %w", err)
	}
	return plain, nil
}

// digest checks the body against its MD5, if it has one, and returns that of the encrypted object. Unless
// whole is nil, it leaves the object there.
func (s *sealer) digest(ctx context.Context, whole []byte) (sum [md5.Size]byte, err error) {
	ofPlain, ofSealed, isSummed := md5.New(), md5.New(), s.plain.MD5 != [md5.Size]byte{}
	ofSealed.Write(s.header)
	copy(whole, s.header)
	var buffer []byte
	if whole == nil {
		buffer = make([]byte, sealedBytes)
	}
	for chunk := range chunksOf(s.size) {
		if whole != nil {
			buffer = whole[headerBytes+chunk*sealedBytes:]
		}
		plain, err := s.read(buffer, chunk)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return sum, err
		}
		if isSummed {
			ofPlain.Write(plain)
		}
		sealed := s.aead.Seal(plain[:0], s.nonce(chunk), plain, nil)
		ofSealed.Write(sealed)
		s.tags = append(s.tags, [tagBytes]byte(sealed[len(plain):]))
	}
	if isSummed && [md5.Size]byte(ofPlain.Sum(nil)) != s.plain.MD5 {
		return sum, errSource
	}
	return [md5.Size]byte(ofSealed.Sum(nil)), nil
}

// ReadAt implements io.ReaderAt.
func (s *sealer) ReadAt(into []byte, offset int64) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n < len(into) {
		switch at := offset + int64(n) - headerBytes; {
		case at < 0:
			n += copy(into[n:], s.header[headerBytes+at:])
		case at+headerBytes >= storedSize(s.size):
			return n, io.EOF
		default:
			if err := s.seal(at / sealedBytes); err != nil {
				return n, err
			}
			n += copy(into[n:], s.sealed[at%sealedBytes:])
		}
	}
	return n, nil
}

// seal fills s.sealed. It refuses a chunk that has changed since the first pass, because two texts under one
// nonce would give both away.
func (s *sealer) seal(chunk int64) error {
	if s.sealed == nil {
		s.sealed = make([]byte, sealedBytes)
	} else if s.number == chunk {
		return nil
	}
	s.number = -1
	plain, err := s.read(s.sealed, chunk)
	if err != nil {
		return err
	}
	s.sealed = s.aead.Seal(plain[:0], s.nonce(chunk), plain, nil)
	if [tagBytes]byte(s.sealed[len(plain):]) != s.tags[chunk] {
		return errSource
	}
	s.number = chunk
	return nil
}
