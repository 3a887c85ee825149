package bucket

import (
	"context"
	"encoding/base64"
	"errors"
	"io"

	"github.com/minio/minio-go/v7"
)

func (s *s3) put(ctx context.Context, name string, body Body) (attempts int, err error) {
	err = s.try(ctx, func() error {
		attempts++
		if !s.unconditional.Load() {
			err := s.upload(ctx, name, body, true)
			if !notImplemented(err) {
				return err
			}
		}
		return s.putIfAbsent(ctx, name, body)
	})
	return attempts, err
}

// putIfAbsent stands in for a conditional write at a service that has none: it looks for the object, and then
// uploads it. Another process that uploads the same name between these two steps is not noticed.
func (s *s3) putIfAbsent(ctx context.Context, name string, body Body) error {
	if _, busy := s.uploading.LoadOrStore(name, true); busy {
		return errConflict
	}
	defer s.uploading.Delete(name)
	// A GET is used because the answer to a HEAD has no body, and so does not name the cause of a refusal.
	switch err := s.getRange(ctx, name, make([]byte, 1), 0); {
	case err == nil || errors.Is(err, ErrShort):
		return ErrExists
	case responseOf(err).Code != minio.NoSuchKey:
		return err
	}
	err := s.upload(ctx, name, body, false)
	if err == nil { // Only now is it certain that the refusal was about the condition, not about encryption.
		s.unconditional.Store(true)
	}
	return err
}

// upload sends one PUT, with If-None-Match if it is conditional.
func (s *s3) upload(ctx context.Context, name string, body Body, conditional bool) error {
	// The payload is unsigned: the MD5 is among the signed headers, and SHA-256 would read it all once more.
	options := minio.PutObjectOptions{
		DisableContentSha256: true, ContentType: "application/octet-stream", ServerSideEncryption: s.encryption,
	}
	if conditional {
		options.SetMatchETagExcept("*")
	}
	content, sum := io.NewSectionReader(body, 0, body.Bytes), base64.StdEncoding.EncodeToString(body.MD5[:])
	_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, content, body.Bytes, sum, "", options)
	return err
}
