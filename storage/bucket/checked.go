package bucket

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// checked is the door of both kinds: it checks arguments, sorts listings and says in errors what failed.
type checked struct {
	store store
	url   string
}

func (c checked) String() string { return c.url }

func (c checked) Rest() { c.store.rest() }

func (c checked) Put(ctx context.Context, name string, body Body) error {
	switch {
	case !validName(name):
		return c.failed("put", name, errName)
	case body.Bytes < 0 || body.Bytes > maxObjectBytes:
		return c.failed("put", name, errLarge(body.Bytes, maxObjectBytes))
	}
	return c.failed("put", name, c.store.put(ctx, name, body))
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
