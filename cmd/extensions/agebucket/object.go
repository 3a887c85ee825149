package agebucket

import (
	"bytes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The library writes and reads the header. The chunks are sealed here, because its writer cannot produce a
// part of a file a second time, which an upload needs, and because its DecryptReaderAt takes a request for
// each chunk and one more for the end of the file.
const (
	agePrefix   = "age-encryption.org/"
	stanzaType  = "chronik"
	nonceBytes  = 16
	headerBytes = 253 + nonceBytes
	chunkBytes  = 64 << 10
	tagBytes    = chacha20poly1305.Overhead
	sealedBytes = chunkBytes + tagBytes

	atSize, atChecksum, atMAC = idBytes, idBytes + 8, idBytes + 12

	maxObjectBytes  = 256 << 20
	chunksPerOpener = 16
)

var (
	errChanged  = errors.New("it was not encrypted so under this name")
	errIdentity = errors.New("its identity is not in the keyring")
)

// asDamage gives errChanged the form in which callers know damage.
func asDamage(err error) error {
	if errors.Is(err, errChanged) {
		return fmt.Errorf("%w (%w)", partitionlog.ErrChanged, err)
	}
	return err
}

func chunksOf(size int64) int64 { return max(1, (size+chunkBytes-1)/chunkBytes) }

func storedSize(size int64) int64 { return headerBytes + size + chunksOf(size)*tagBytes }

// plainSize is the inverse of storedSize.
func plainSize(stored int64) int64 {
	payload := stored - headerBytes
	return max(0, payload-(payload+sealedBytes-1)/sealedBytes*tagBytes)
}

// envelope is the age.Recipient and the age.Identity of one object.
type envelope struct {
	ring    *keyring
	name    string
	size    int64
	fileKey []byte
}

func (e *envelope) mac(identity *age.X25519Identity, fields []byte) []byte {
	mac := hmac.New(sha256.New, []byte(identity.String()))
	mac.Write(slices.Concat(fields, e.fileKey, []byte(e.name)))
	return mac.Sum(nil)
}

// Wrap implements age.Recipient.
func (e *envelope) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	e.fileKey = fileKey
	identity := e.ring.identities[e.ring.newest]
	fields, _ := hex.DecodeString(e.ring.newest) // idOf has encoded it.
	fields = binary.BigEndian.AppendUint64(fields, uint64(e.size))
	fields = binary.BigEndian.AppendUint32(fields, checksum(fields))
	stanzas, err := identity.Recipient().Wrap(fileKey)
	return append(stanzas, &age.Stanza{
		Type: stanzaType, Args: []string{strconv.Itoa(formatVersion)},
		Body: append(fields, e.mac(identity, fields)...),
	}), err
}

// Unwrap implements age.Identity.
func (e *envelope) Unwrap(stanzas []*age.Stanza) (_ []byte, err error) {
	if len(stanzas) != 2 || len(stanzas[1].Body) != atMAC+sha256.Size {
		return nil, errChanged
	}
	body := stanzas[1].Body
	if binary.BigEndian.Uint32(body[atChecksum:]) != checksum(body[:atChecksum]) {
		return nil, errChanged
	}
	identity := e.ring.identities[hex.EncodeToString(body[:atSize])]
	if identity == nil {
		return nil, errIdentity
	}
	e.size = int64(binary.BigEndian.Uint64(body[atSize:]))
	e.fileKey, err = identity.Unwrap(stanzas)
	if err != nil || !hmac.Equal(body[atMAC:], e.mac(identity, body[:atMAC])) {
		return nil, errChanged
	}
	return e.fileKey, nil
}

// payload seals and opens the chunks of one object.
type payload struct {
	header []byte
	aead   cipher.AEAD
	size   int64 // of the plain content
}

func (e *envelope) payload(header []byte) (payload, error) {
	nonce := header[headerBytes-nonceBytes : headerBytes]
	key, err := hkdf.Key(sha256.New, e.fileKey, nonce, "payload", chacha20poly1305.KeySize)
	if err != nil {
		return payload{}, err
	}
	aead, err := chacha20poly1305.New(key)
	return payload{bytes.Clone(header[:headerBytes]), aead, e.size}, err
}

// newHeader begins an object with a new file key.
func (r *keyring) newHeader(name string, size int64) (payload, error) {
	var out bytes.Buffer
	e := &envelope{ring: r, name: name, size: size}
	if _, err := age.Encrypt(&out, e); err != nil {
		return payload{}, err
	}
	if out.Len() != headerBytes {
		panic(fmt.Sprintf("BUG: got a header of %d bytes, want %d", out.Len(), headerBytes))
	}
	return e.payload(out.Bytes())
}

// openHeader authenticates the start of an object. Errors: errChanged and errIdentity.
func (r *keyring) openHeader(name string, data []byte) (payload, error) {
	if len(data) < headerBytes {
		return payload{}, errChanged
	}
	e := &envelope{ring: r, name: name}
	if _, err := age.DecryptHeader(data[:headerBytes-nonceBytes], e); errors.Is(err, errIdentity) {
		return payload{}, errIdentity
	} else if err != nil {
		return payload{}, errChanged
	}
	return e.payload(data)
}

func (p payload) nonce(chunk int64) []byte {
	nonce := make([]byte, chacha20poly1305.NonceSize)
	binary.BigEndian.PutUint64(nonce[3:], uint64(chunk))
	if chunk == chunksOf(p.size)-1 {
		nonce[len(nonce)-1] = 1
	}
	return nonce
}

// open decrypts whole chunks in place, from the one with a number on, and copies their content to into, but
// for its first skip bytes. into may be the start of the same memory.
// A restore reads the objects of a partition one after the other, so several CPUs share a large one.
func (p payload) open(into, sealed []byte, chunk, skip int64) error {
	var openers errgroup.Group
	for share := range slices.Chunk(sealed, chunksPerOpener*sealedBytes) {
		first := chunk
		openers.Go(func() error { return p.openInPlace(share, first) })
		chunk += chunksPerOpener
	}
	if openers.Wait() != nil {
		return errChanged
	}
	for one := range slices.Chunk(sealed, sealedBytes) {
		into, skip = into[copy(into, one[skip:len(one)-tagBytes]):], 0
	}
	return nil
}

func (p payload) openInPlace(sealed []byte, chunk int64) error {
	for one := range slices.Chunk(sealed, sealedBytes) {
		if _, err := p.aead.Open(one[:0], p.nonce(chunk), one, nil); err != nil {
			return err
		}
		chunk++
	}
	return nil
}
