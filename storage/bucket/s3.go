package bucket

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/minio/minio-go/v7"
)

// tries is how often a request is sent. The second try is for a connection that the other side had closed,
// and for the odd 500 that S3 asks its clients to expect.
const tries = 2

// s3 keeps objects in a bucket of S3.
type s3 struct {
	client    minio.Core
	transport *transport
	bucket    string
	prefix    string // empty, or ends with a slash
	secrets   []string
}

// try sends a request, again if that may help, and returns the cause of its failure in words.
func (s *s3) try(ctx context.Context, request func() error) error {
	var err error
	for range tries {
		if err = request(); err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if !passing(err) {
			break
		}
	}
	return s.explain(err)
}

func (s *s3) put(ctx context.Context, name string, body Body) error {
	// The payload is unsigned: the MD5 is among the signed headers, and SHA-256 would read it all once more.
	options := minio.PutObjectOptions{DisableContentSha256: true, ContentType: "application/octet-stream"}
	options.SetMatchETagExcept("*")
	sum := base64.StdEncoding.EncodeToString(body.MD5[:])
	var earlier error
	return s.try(ctx, func() error {
		content := io.NewSectionReader(body, 0, body.Bytes)
		_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, content, body.Bytes, sum, "", options)
		if earlier != nil && taken(err) { // perhaps by the first try, whose answer was lost
			return earlier
		}
		earlier = err
		return err
	})
}

func (s *s3) readAt(ctx context.Context, name string, into []byte, offset int64) error {
	var options minio.GetObjectOptions
	end := offset + int64(len(into))
	if err := options.SetRange(offset, end-1); err != nil {
		return err
	}
	return s.try(ctx, func() error {
		content, info, header, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, options)
		if outOfRange(err) {
			return final{errShort(end)}
		}
		if err != nil {
			return err
		}
		defer content.Close()
		// A service may answer with the whole object, which will do if its beginning was asked for.
		sent := header.Get("Content-Range")
		if !strings.HasPrefix(sent, fmt.Sprintf("bytes %d-", offset)) && (sent != "" || offset > 0) {
			return final{fmt.Errorf("the service sent the range %q, not the one from %d on", sent, offset)}
		}
		if info.Size >= 0 && info.Size < int64(len(into)) {
			return final{errShort(end)}
		}
		_, err = io.ReadFull(content, into)
		return err
	})
}

func (s *s3) read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = s.try(ctx, func() error {
		content, info, _, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer content.Close()
		if info.Size > limit {
			return final{errLarge(info.Size, limit)}
		}
		if info.Size >= 0 {
			data = make([]byte, info.Size)
			_, err = io.ReadFull(content, data)
			return err
		}
		data, err = io.ReadAll(io.LimitReader(content, min(limit, maxObjectBytes)+1))
		if most := min(limit, maxObjectBytes); int64(len(data)) > most {
			return final{fmt.Errorf("the object has more than the limit of %d bytes", most)}
		}
		return err
	})
	return data, err
}

func (s *s3) list(ctx context.Context, folder string) ([]Object, error) {
	entries, err := s.entries(ctx, folder, true)
	objects := entries[:0]
	for _, entry := range entries {
		if validName(entry.Name) { // consoles make an object with a slash at its end for a folder
			objects = append(objects, entry)
		}
	}
	return objects, err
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
	owners := false
	options := minio.ListObjectsOptions{
		Prefix: s.prefix + slashed(folder), Recursive: allDepths, FetchOwner: &owners,
	}
	err = s.try(ctx, func() error {
		entries = nil
		for info := range s.client.ListObjectsIter(ctx, s.bucket, options) {
			switch {
			case info.Err != nil:
				return info.Err
			case !strings.HasPrefix(info.Key, options.Prefix):
				return fmt.Errorf("the service listed %q, which is not in that folder", info.Key)
			case len(entries) == maxListed:
				return final{errTooMany}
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
