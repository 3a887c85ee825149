package bucket

import (
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// checked implements Bucket on top of a store. It validates arguments, sorts listings and adds context to
// errors.
type checked struct {
	store store
	url   string
}

func (c checked) String() string { return c.url }

func (c checked) Rest() { c.store.rest() }

func (c checked) RequireMarker(name string, content []byte) {
	c.store.requireMarker(&marker{name, content})
}

func (c checked) Within(folder string) Bucket {
	return checked{c.store.withMarker(&marker{name: folder}), c.url}
}

func (c checked) Put(ctx context.Context, name string, body Body) error {
	switch {
	case !validName(name):
		return c.failed("put", name, errName)
	case body.Bytes < 0 || body.Bytes-body.Overhead > maxObjectBytes:
		return c.failed("put", name, errLarge(body.Bytes-body.Overhead, maxObjectBytes))
	case body.MD5 == [md5.Size]byte{}:
		sum := md5.New()
		if _, err := io.Copy(sum, io.NewSectionReader(body, 0, body.Bytes)); err != nil {
			return c.failed("put", name, err)
		}
		sum.Sum(body.MD5[:0])
	}
	attempts, err := c.store.put(ctx, name, body)
	if attempts > 1 && errors.Is(err, ErrExists) { // An attempt that seemed to fail may have stored the object.
		err = c.compare(ctx, name, body)
	}
	return c.failed("put", name, err)
}

// compareBytes is how much of an object compare reads by one request.
const compareBytes = 8 << 20

// compare returns nil if an object has the content of body, and ErrExists if it has another. It reads the
// object, because an ETag is no MD5 with SSE-KMS, nor at every service.
func (c checked) compare(ctx context.Context, name string, body Body) error {
	sum, buffer := md5.New(), make([]byte, min(body.Bytes, compareBytes))
	for at := int64(0); at < body.Bytes; at += compareBytes {
		chunk := buffer[:min(compareBytes, body.Bytes-at)]
		if err := c.store.readAt(ctx, name, chunk, at); errors.Is(err, ErrShort) {
			return ErrExists
		} else if err != nil {
			return err
		}
		sum.Write(chunk)
	}
	if [md5.Size]byte(sum.Sum(nil)) != body.MD5 {
		return ErrExists
	}
	err := c.store.readAt(ctx, name, make([]byte, 1), body.Bytes)
	if errors.Is(err, ErrShort) { // The object ends where the body does.
		return nil
	}
	return cmp.Or(err, ErrExists)
}

func (c checked) ReadAt(ctx context.Context, name string, into []byte, offset int64) error {
	switch {
	case !validName(name):
		return c.failed("read", name, errName)
	case offset < 0:
		return c.failed("read", name, fmt.Errorf("the offset %d is negative", offset))
	case len(into) == 0: // HTTP has no empty range
		return nil
	}
	return c.failed("read", name, c.store.readAt(ctx, name, into, offset))
}

func (c checked) Read(ctx context.Context, name string, limit int64) ([]byte, error) {
	if !validName(name) {
		return nil, c.failed("read", name, errName)
	}
	data, err := c.store.read(ctx, name, limit)
	if err != nil {
		return nil, c.failed("read", name, err)
	}
	return data, nil
}

func (c checked) List(ctx context.Context, folder string) ([]Object, error) {
	if folder = strings.TrimSuffix(folder, "/"); folder != "" && !validName(folder) {
		return nil, c.failed("list", folder+"/", errName)
	}
	objects, err := c.store.list(ctx, folder)
	if err != nil {
		return nil, c.failed("list", folder+"/", err)
	}
	slices.SortFunc(objects, func(a, b Object) int { return cmp.Compare(a.Name, b.Name) })
	return objects, nil
}

func (c checked) Folders(ctx context.Context, folder string) ([]string, error) {
	if folder = strings.TrimSuffix(folder, "/"); folder != "" && !validName(folder) {
		return nil, c.failed("list", folder+"/", errName)
	}
	names, err := c.store.folders(ctx, folder)
	if err != nil {
		return nil, c.failed("list", folder+"/", err)
	}
	slices.Sort(names)
	return slices.Compact(names), nil // a folder may be on two pages of a listing
}

func (c checked) Remove(ctx context.Context, name string) error {
	if !validName(name) {
		return c.failed("remove", name, errName)
	}
	return c.failed("remove", name, c.store.remove(ctx, name))
}

func (c checked) failed(operation, name string, cause error) error {
	if cause == nil {
		return nil
	}
	return fmt.Errorf("bucket %s: %s %s: %w", c.url, operation, name, cause)
}
