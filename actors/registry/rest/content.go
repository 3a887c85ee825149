package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/textfile"
)

const mediaTypeV1 = "application/vnd.schemaregistry.v1+json"

// mediaTypes are the types of a response, the preferred one first.
var mediaTypes = []string{mediaTypeV1, "application/vnd.schemaregistry+json", "application/json"}

// charsets are the accepted encodings of a request.
var charsets = map[string]encoding.Encoding{
	"": encoding.Nop, "utf-8": encoding.Nop, "utf8": encoding.Nop, "us-ascii": encoding.Nop,
	"iso-8859-1": charmap.ISO8859_1,
	"utf-16":     unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	"utf-16be":   unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	"utf-16le":   unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
}

const (
	// At most maxLargeBodies requests hold a body of more than smallBodyBytes. Others wait.
	smallBodyBytes = 64 << 10
	maxLargeBodies = 8
	// A body may be escapeFactor times as long as a schema, plus envelopeBytes for the other fields.
	escapeFactor  = 3
	envelopeBytes = 256 << 10
)

// negotiate returns the media type that Accept headers prefer, or "" if they accept none.
func negotiate(headers []string) (best string) {
	accept := strings.ToLower(strings.Join(headers, ","))
	if accept == "" || accept == mediaTypeV1 {
		return mediaTypeV1
	}
	bestQuality, bestIsExact := 0.0, true
	for item := range strings.SplitSeq(accept, ",") {
		name, parameters, _ := strings.Cut(item, ";")
		name = strings.TrimSpace(name)
		isExact := slices.Contains(mediaTypes, name)
		if name == "application/*" || strings.HasPrefix(name, "*") {
			name = mediaTypeV1
		} else if !isExact {
			continue
		}
		if q := quality(parameters); q > bestQuality || q == bestQuality && isExact && !bestIsExact {
			best, bestQuality, bestIsExact = name, q, isExact
		}
	}
	return best
}

func quality(parameters string) float64 {
	for parameter := range strings.SplitSeq(parameters, ";") {
		if text, found := strings.CutPrefix(strings.TrimSpace(parameter), "q="); found {
			if q, err := strconv.ParseFloat(text, 64); err == nil {
				return q
			}
		}
	}
	return 1
}

// charsetOf returns the encoding of a request, or nil if its content type is not supported.
func charsetOf(contentType string) encoding.Encoding {
	if contentType == "" {
		return encoding.Nop
	}
	name, parameters, err := mime.ParseMediaType(contentType)
	if err != nil || !slices.Contains(mediaTypes, name) && name != "application/octet-stream" {
		return nil
	}
	return charsets[strings.ToLower(parameters["charset"])]
}

// decodeBody reads the JSON body. Unknown fields are ignored, as in Confluent's registry; the caller refuses
// those that have a meaning there and none here.
func (q *request) decodeBody(into any) error {
	charset := charsetOf(q.http.Header.Get("Content-Type"))
	if charset == nil {
		return statusError(http.StatusUnsupportedMediaType)
	}
	data, err := q.readBody()
	if err != nil {
		return err
	}
	if data, err = charset.NewDecoder().Bytes(data); err != nil || !utf8.Valid(data) {
		return catalog.Errorf(http.StatusBadRequest, "The request body is not valid in its character encoding")
	}
	if data = bytes.TrimSpace(textfile.TrimMark(data)); len(data) == 0 {
		return catalog.Errorf(http.StatusUnprocessableEntity, "The request body is empty")
	}
	err = json.Unmarshal(data, into)
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if mismatch.Field == "" {
			return catalog.Errorf(http.StatusBadRequest, "The request body must be a JSON object")
		}
		field := mismatch.Field[strings.LastIndex(mismatch.Field, ".")+1:]
		return catalog.Errorf(http.StatusBadRequest, "The field %s cannot be a JSON %.40s", field, mismatch.Value)
	}
	if err != nil {
		return catalog.Errorf(http.StatusBadRequest, "The request body is not JSON: %v", err)
	}
	return nil
}

func (q *request) readBody() ([]byte, error) {
	if q.http.Body == nil {
		return nil, nil
	}
	limit := int64(escapeFactor*q.Limits.Bytes + envelopeBytes)
	if q.http.ContentLength > limit {
		return nil, q.bodyTooLarge(limit)
	}
	var body bytes.Buffer
	length, err := body.ReadFrom(io.LimitReader(q.http.Body, smallBodyBytes+1))
	if err == nil && length > smallBodyBytes {
		if err := q.acquire(q.largeBodies, 1); err != nil {
			return nil, err
		}
		q.holdsLargeBody = true
		_, err = body.ReadFrom(io.LimitReader(q.http.Body, limit+1-length))
	}
	if err != nil {
		return nil, catalog.Errorf(http.StatusBadRequest, "The request body cannot be read: %v", err)
	}
	if int64(body.Len()) > limit {
		return nil, q.bodyTooLarge(limit)
	}
	return body.Bytes(), nil
}

func (q *request) bodyTooLarge(limit int64) error {
	return catalog.Errorf(http.StatusRequestEntityTooLarge,
		"The request body exceeds the limit of %d bytes; the limit for a schema is %d bytes", limit, q.Limits.Bytes)
}
