package agebucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

func init() {
	archive.Encrypt.Fill(func(b bucket.Bucket, options archive.KeyOptions) (archive.Encrypted, error) {
		return New(b, options)
	})
}

const (
	// maxBufferedBytes is the size up to which an upload is encrypted once, into memory. A chunk of a backup
	// is within it. A larger object is encrypted twice instead.
	maxBufferedBytes = 9 << 20
	// maxHeaders bounds the headers that are remembered. At the limit all are forgotten.
	maxHeaders = 4096
)

// buffers hold encrypted bytes on their way to and from the bucket.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

func takeBuffer(size int64) *[]byte {
	buffer := buffers.Get().(*[]byte)
	*buffer = slices.Grow((*buffer)[:0], int(size))[:size]
	return buffer
}

// Bucket encrypts what is put into another bucket, but for the objects of archive.StaysPlain.
type Bucket struct {
	bucket.Bucket
	*keeper
	headers *headerCache
}

// New reads the key file, and sends no request.
func New(b bucket.Bucket, options archive.KeyOptions) (*Bucket, error) {
	if _, err := readKeyFile(options.File); err != nil {
		return nil, fmt.Errorf("remote.age_key_file: %w", err)
	}
	k := &keeper{store: b, options: options, busy: make(chan struct{}, 1)}
	return &Bucket{b, k, &headerCache{byName: map[string]payload{}}}, nil
}

// Within implements bucket.Bucket.
func (b *Bucket) Within(folder string) bucket.Bucket {
	return &Bucket{b.Bucket.Within(folder), b.keeper, b.headers}
}

func (b *Bucket) failed(operation, name string, cause error) error {
	if cause == nil {
		return nil
	}
	return fmt.Errorf("bucket %s: %s %s: %w", b, operation, name, asDamage(cause))
}

// Put implements bucket.Bucket.
func (b *Bucket) Put(ctx context.Context, name string, body bucket.Body) error {
	if archive.StaysPlain(name) {
		return b.Bucket.Put(ctx, name, body)
	}
	if body.Bytes < 0 || body.Bytes > maxObjectBytes {
		return b.failed("put", name, fmt.Errorf("it has %d bytes, the limit is %d", body.Bytes, maxObjectBytes))
	}
	ring, err := b.forWriting(ctx)
	if err != nil {
		return err
	} else if ring == nil {
		return fmt.Errorf("%s is still plain, so this node writes nothing to it; encryption begins when all "+
			"nodes have remote.age_key_file", b)
	}
	s := &sealer{plain: body}
	if s.payload, err = ring.newHeader(name, body.Bytes); err != nil {
		return b.failed("put", name, err)
	}
	size, buffer := storedSize(body.Bytes), new([]byte)
	sealed := bucket.Body{ReaderAt: s, Bytes: size, Overhead: size - body.Bytes}
	if size <= maxBufferedBytes {
		buffer = takeBuffer(size)
		sealed.ReaderAt = bytes.NewReader(*buffer)
	}
	if sealed.MD5, err = s.digest(ctx, *buffer); err != nil {
		return b.failed("put", name, err)
	}
	if err := b.Bucket.Put(ctx, name, sealed); err != nil {
		return err // A request that was given up may still read the buffer.
	}
	buffers.Put(buffer)
	return nil
}

// Read implements bucket.Bucket.
func (b *Bucket) Read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	if archive.StaysPlain(name) {
		return b.Bucket.Read(ctx, name, limit)
	}
	ring, err := b.forReading(ctx)
	if err != nil {
		return nil, err
	} else if ring == nil {
		return b.Bucket.Read(ctx, name, limit)
	}
	for range 2 { // The bytes may have changed on the way.
		if data, err = b.Bucket.Read(ctx, name, storedSize(min(limit, maxObjectBytes))); err != nil {
			return nil, err
		}
		if data, err = b.decrypt(ctx, ring, name, data); !errors.Is(err, errChanged) {
			break
		}
	}
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("the object has %d bytes, the limit is %d", len(data), limit)
	}
	if err != nil {
		return nil, b.failed("read", name, err)
	}
	return data, nil
}

func (b *Bucket) decrypt(ctx context.Context, ring *keyring, name string, data []byte) ([]byte, error) {
	if ring.Plain.find(name).matches(name, data) {
		return data, nil
	}
	p, err := b.openHeader(ctx, ring, name, data)
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != storedSize(p.size) {
		return nil, errChanged
	}
	return data[:p.size], p.open(data[:p.size], data[headerBytes:], 0, 0)
}

// openHeader looks for a newer keyring if the identity of an object is unknown.
func (b *Bucket) openHeader(ctx context.Context, ring *keyring, name string, data []byte) (payload, error) {
	p, err := ring.openHeader(name, data)
	if errors.Is(err, errIdentity) {
		if err = b.Load(ctx, true); err == nil {
			p, err = b.ring.Load().openHeader(name, data)
		}
	}
	if errors.Is(err, errIdentity) {
		err = fmt.Errorf("%w: %w; the newest keyring is lost, or the object is from another bucket",
			archive.ErrKey, err)
	}
	return p, err
}

// ReadAt implements bucket.Bucket. The first read of an object takes a second request, for its header.
func (b *Bucket) ReadAt(ctx context.Context, name string, into []byte, offset int64) error {
	if archive.StaysPlain(name) || len(into) == 0 || offset < 0 {
		return b.Bucket.ReadAt(ctx, name, into, offset)
	}
	ring, err := b.forReading(ctx)
	if err != nil {
		return err
	}
	switch wasPlain := ring == nil || ring.Plain.find(name) != nil; {
	case ring == nil || wasPlain && !isHashed(name):
		return b.Bucket.ReadAt(ctx, name, into, offset)
	case wasPlain: // Its hash is that of the whole.
		data, err := b.Read(ctx, name, maxObjectBytes)
		if err == nil && copy(into, data[min(offset, int64(len(data))):]) < len(into) {
			err = b.failed("read", name, bucket.ErrShort)
		}
		return err
	}
	for range 2 { // The bytes may have changed on the way, or the header may be that of a removed object.
		err = b.readRange(ctx, ring, name, into, offset)
		if !errors.Is(err, errChanged) && !errors.Is(err, bucket.ErrShort) {
			break
		}
		b.headers.forget(name)
	}
	return err
}

func (b *Bucket) readRange(ctx context.Context, ring *keyring, name string, into []byte, offset int64) error {
	p, known := b.headers.get(name)
	if !known {
		header := make([]byte, headerBytes)
		err := b.Bucket.ReadAt(ctx, name, header, 0)
		if errors.Is(err, bucket.ErrShort) {
			return fmt.Errorf("%w: %w", asDamage(errChanged), err)
		} else if err != nil {
			return err
		}
		if p, err = b.openHeader(ctx, ring, name, header); err != nil {
			return b.failed("read", name, err)
		}
		b.headers.put(name, p)
	}
	if int64(len(into)) > p.size-offset {
		return b.failed("read", name, fmt.Errorf("%w: it has %d bytes", bucket.ErrShort, p.size))
	}
	first, end := offset/chunkBytes, chunksOf(offset+int64(len(into)))
	from, header := headerBytes+first*sealedBytes, []byte(nil)
	if first == 0 { // Whoever reads all of an object has to notice damage of a header that is cached.
		from, header = 0, p.header
	}
	buffer := takeBuffer(min(headerBytes+end*sealedBytes, storedSize(p.size)) - from)
	defer buffers.Put(buffer)
	if err := b.Bucket.ReadAt(ctx, name, *buffer, from); errors.Is(err, bucket.ErrShort) {
		return fmt.Errorf("%w: %w", asDamage(errChanged), err) // Its header has promised these bytes.
	} else if err != nil {
		return err
	}
	sealed, isIntact := bytes.CutPrefix(*buffer, header)
	if !isIntact {
		return b.failed("read", name, errChanged)
	}
	return b.failed("read", name, p.open(into, sealed, first, offset%chunkBytes))
}

// List implements bucket.Bucket. The sizes are those of the plain content.
func (b *Bucket) List(ctx context.Context, folder string) ([]bucket.Object, error) {
	objects, err := b.Bucket.List(ctx, folder)
	mayBeEncrypted := func(o bucket.Object) bool { return !archive.StaysPlain(o.Name) }
	if err != nil || !slices.ContainsFunc(objects, mayBeEncrypted) {
		return objects, err
	}
	ring, err := b.known(ctx)
	if err != nil {
		return nil, err
	}
	for i, o := range objects {
		if ring != nil && mayBeEncrypted(o) && !ring.Plain.find(o.Name).hasSize(o.Bytes) {
			objects[i].Bytes = plainSize(o.Bytes)
		}
	}
	return objects, nil
}

// Remove implements bucket.Bucket. A node whose keys do not fit removes no data.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	if !archive.StaysPlain(name) {
		if _, err := b.forWriting(ctx); err != nil {
			return err
		}
	}
	b.headers.forget(name)
	return b.Bucket.Remove(ctx, name)
}

// headerCache has the authenticated headers of the objects that were used last.
type headerCache struct {
	mu     sync.Mutex
	byName map[string]payload
}

func (c *headerCache) get(name string) (payload, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, known := c.byName[name]
	return p, known
}

func (c *headerCache) put(name string, p payload) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byName) >= maxHeaders {
		clear(c.byName)
	}
	c.byName[name] = p
}

func (c *headerCache) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byName, name)
}
