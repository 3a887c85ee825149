package protocol

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/bufferpool"
)

// Header is the header of a request. It also determines the version and the header of the response.
type Header struct {
	Key, Version  int16
	CorrelationID int32
	ClientID      string // empty when the client sent null
}

// Request is a parsed request.
type Request struct {
	Header
	Body kmsg.Request // its version is set; record bytes and tags alias the frame, strings do not
	Size int          // memory of the request in bytes: its frame and its decoded form
	// Buffer is the request's reference to its frame. It is nil unless that is recycled.
	Buffer *bufferpool.Buffer
}

// UnsupportedVersionError reports a request for an API or a version that the broker does not support. An
// ApiVersions request still gets a response, which AppendResponse encodes in version 0. For any other API the
// connection is closed, because the supported versions were advertised and the body cannot be decoded.
type UnsupportedVersionError struct {
	Header Header
}

// Error implements error.
func (e *UnsupportedVersionError) Error() string {
	return fmt.Sprintf("%s version %d is not served", kmsg.NameForKey(e.Header.Key), e.Header.Version)
}

// ParseRequest parses a frame without its length prefix. Frames that declare a wrong size for their arrays,
// strings or tagged fields, have null where the schema demands a value, or would take more memory than
// MaxDecodedBytes are refused with an *Error of code InvalidRequest before anything is allocated for them; an
// API or version that is not served gives an *UnsupportedVersionError. After an error the connection is
// closed, except for unsupported ApiVersions. Bytes after the body are ignored, as Kafka does.
//
// The records of a Produce request alias frame, so frame belongs to the request from here on.
func ParseRequest(frame []byte) (*Request, error) {
	checked, err := CheckRequest(frame)
	if err != nil {
		return nil, err
	}
	return checked.Parse()
}

// Checked is a request that CheckRequest has validated but not decoded. A caller that limits memory reserves
// Decoded bytes before it calls Parse.
type Checked struct {
	Header
	Decoded int // bytes of memory that Parse takes, beside the frame
	frame   []byte
	body    []byte
}

// CheckRequest validates a frame without decoding its body. It performs the checks of ParseRequest and
// returns the same errors.
func CheckRequest(frame []byte) (Checked, error) {
	header, body, err := parseHeader(frame)
	if err != nil {
		return Checked{}, err
	}
	decoded, err := checkBody(header.Key, header.Version, body)
	return Checked{Header: header, Decoded: decoded, frame: frame, body: body}, err
}

// Parse decodes the request.
func (c Checked) Parse() (*Request, error) {
	request := &Request{Header: c.Header, Body: kmsg.RequestForKey(c.Key), Size: len(c.frame) + c.Decoded}
	request.Body.SetVersion(c.Version)
	if err := request.Body.ReadFrom(c.body); err != nil {
		return nil, malformed(c.Key, c.Version, err.Error())
	}
	return request, nil
}

// parseHeader reads a request header and returns the rest of the frame, or an *UnsupportedVersionError. The
// error carries what could be read: a future version may have another header, but its client still waits for
// a response.
//
//	v1 | key int16 | version int16 | correlation id int32 | client id nullable string |
//	v2 | ... the same ... | tagged fields |
//
// Version 0, without the client id, was used by ControlledShutdown 0 alone, which no broker serves any
// more. The client id keeps its two-byte length in v2, since a broker reads it before it can know that it
// understands the version.
func parseHeader(frame []byte) (Header, []byte, error) {
	const fixed = 8
	if len(frame) < fixed {
		return Header{}, nil, Errorf(InvalidRequest, "request of %d bytes has no header", len(frame))
	}
	header := Header{
		Key:           int16(binary.BigEndian.Uint16(frame)),
		Version:       int16(binary.BigEndian.Uint16(frame[2:])),
		CorrelationID: int32(binary.BigEndian.Uint32(frame[4:])),
	}
	w := walker{rest: frame[fixed:]}
	header.ClientID = string(w.sized(w.stringLength(), true))
	if !Supports(header.Key, header.Version) {
		return header, nil, &UnsupportedVersionError{Header: header}
	}
	if header.Version >= schemaOf(header.Key).flexibleFrom {
		w.taggedFields(nil)
	}
	if w.problem != "" {
		return header, nil, malformed(header.Key, header.Version, w.problem)
	}
	return header, w.rest, nil
}

func malformed(key, version int16, problem string) *Error {
	return Errorf(InvalidRequest, "malformed %s request version %d: %s", kmsg.NameForKey(key), version, problem)
}
