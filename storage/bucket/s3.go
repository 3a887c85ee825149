package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// s3 keeps objects in a bucket of S3.
type s3 struct {
	client     minio.Core
	transport  *transport
	bucket     string
	prefix     string // empty, or ends with a slash
	secrets    []string
	keys       *credentials.Credentials
	encryption encrypt.ServerSide // nil if uploads ask for none

	unconditional atomic.Bool // the service answers If-None-Match with NotImplemented
	uploading     sync.Map    // the names for which putIfAbsent is running
}

// try sends a request with retries, and returns the cause of its failure in words.
func (s *s3) try(ctx context.Context, request func() error) error {
	err := retry(ctx, transientS3, func() error {
		err := request()
		if responseOf(err).Code == "ExpiredToken" { // The provider may have newer keys.
			s.keys.Expire()
			err = request()
		}
		return err
	})
	if err == nil {
		return nil
	}
	return withContextError(ctx, s.explain(err))
}

func (*s3) requireMarker(*marker) {}

func (s *s3) withMarker(*marker) store { return s }

func (s *s3) readAt(ctx context.Context, name string, into []byte, offset int64) error {
	return s.try(ctx, func() error { return s.getRange(ctx, name, into, offset) })
}

// getRange is one attempt of readAt.
func (s *s3) getRange(ctx context.Context, name string, into []byte, offset int64) error {
	var options minio.GetObjectOptions
	end := offset + int64(len(into))
	if err := options.SetRange(offset, end-1); err != nil {
		return err
	}
	content, info, header, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, options)
	if outOfRange(err) {
		return errShort(end)
	}
	if err != nil {
		return err
	}
	defer content.Close()
	if info.Size == 0 {
		return cmp.Or(s.confirmEmpty(ctx, name), errShort(end))
	}
	// A service may answer with the whole object, which will do if its beginning was asked for.
	sent := header.Get("Content-Range")
	if !strings.HasPrefix(sent, fmt.Sprintf("bytes %d-", offset)) && (sent != "" || offset > 0) {
		return permanentError{fmt.Errorf("the service sent the range %q, not the one from %d on", sent, offset)}
	}
	if info.Size >= 0 && info.Size < int64(len(into)) {
		return errShort(end)
	}
	_, err = io.ReadFull(content, into)
	return err
}

func (s *s3) read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = s.try(ctx, func() error {
		content, info, _, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer content.Close()
		if info.Size > limit {
			return permanentError{errLarge(info.Size, limit)}
		}
		if info.Size >= 0 {
			data = make([]byte, info.Size)
			_, err = io.ReadFull(content, data)
		} else {
			data, err = io.ReadAll(io.LimitReader(content, min(limit, maxStoredBytes)+1))
		}
		if err == nil && len(data) == 0 {
			return s.confirmEmpty(ctx, name)
		}
		if most := min(limit, maxStoredBytes); info.Size < 0 && int64(len(data)) > most {
			return permanentError{fmt.Errorf("the object has more than the limit of %d bytes", most)}
		}
		return err
	})
	return data, err
}

func (s *s3) list(ctx context.Context, folder string) ([]Object, error) {
	entries, err := s.entries(ctx, folder, true)
	// Consoles make an object with a slash at its end for a folder.
	return slices.DeleteFunc(entries, func(entry Object) bool { return !validName(entry.Name) }), err
}

func (s *s3) folders(ctx context.Context, folder string) (names []string, err error) {
	entries, err := s.entries(ctx, folder, false)
	for _, entry := range entries {
		name, isFolder := strings.CutSuffix(strings.TrimPrefix(entry.Name, slashed(folder)), "/")
		if isFolder && validName(name) {
			names = append(names, name)
		}
	}
	return names, err
}

// entries returns what is in a folder. Unless all depths are asked for, a name that ends with a slash stands
// for all that begin with it.
func (s *s3) entries(ctx context.Context, folder string, allDepths bool) (entries []Object, err error) {
	var pageErr error
	ctx = context.WithValue(ctx, pageErrorKey{}, &pageErr)
	owners := false
	options := minio.ListObjectsOptions{
		Prefix: s.prefix + slashed(folder), Recursive: allDepths, FetchOwner: &owners,
	}
	err = s.try(ctx, func() error {
		entries = nil
		for info := range s.client.ListObjectsIter(ctx, s.bucket, options) {
			switch {
			case ctx.Err() != nil && pageErr != nil:
				return pageErr
			case info.Err != nil:
				return info.Err
			case !strings.HasPrefix(info.Key, options.Prefix):
				return permanentError{fmt.Errorf("the service listed %q, which is not in that folder", info.Key)}
			case len(entries) == maxListed:
				return errTooMany
			}
			entries = append(entries, Object{Name: info.Key[len(s.prefix):], Bytes: info.Size})
		}
		return ctx.Err() // with which the library ends a listing as if it were complete
	})
	return entries, err
}

func (s *s3) rest() { s.transport.next.CloseIdleConnections() }

func slashed(folder string) string {
	if folder == "" {
		return ""
	}
	return folder + "/"
}

func (s *s3) remove(ctx context.Context, name string) error {
	err := s.try(ctx, func() error {
		return s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, ErrMissing) {
		return nil
	}
	return err
}
