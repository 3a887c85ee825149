package link

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
)

// Codec converts between the requests or responses of a Method and their bytes. Decode may keep the bytes.
type Codec[T any] struct {
	Encode func(T) ([]byte, error)
	Decode func([]byte) (T, error)
}

// NewCodec returns a codec whose encoding cannot fail.
func NewCodec[T any](encode func(T) []byte, decode func([]byte) (T, error)) Codec[T] {
	return Codec[T]{func(value T) ([]byte, error) { return encode(value), nil }, decode}
}

// None is a request or response without content.
type None = struct{}

var (
	// Empty sends no bytes, and ignores those that it receives.
	Empty = NewCodec(func(None) []byte { return nil }, func([]byte) (None, error) { return None{}, nil })
	// Bytes passes bytes on as they are.
	Bytes = NewCodec(func(b []byte) []byte { return b }, func(b []byte) ([]byte, error) { return b, nil })
)

// JSON returns a codec that writes the prefix, and then the value as JSON.
func JSON[T any](prefix ...byte) Codec[T] {
	return Codec[T]{
		Encode: func(value T) ([]byte, error) {
			text, err := json.Marshal(value)
			return slices.Concat(prefix, text), err
		},
		Decode: func(body []byte) (value T, err error) {
			if !bytes.HasPrefix(body, prefix) {
				return value, errors.New("unknown kind of call")
			}
			err = json.Unmarshal(body[len(prefix):], &value)
			return value, err
		},
	}
}
