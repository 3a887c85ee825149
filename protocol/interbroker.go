package protocol

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// AppendRequest appends an inter-broker request to dst, with correlation id 0, a null client id and no length
// prefix. ParseRequest decodes it.
func AppendRequest(dst []byte, body kmsg.Request) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(body.Key()))
	dst = binary.BigEndian.AppendUint16(dst, uint16(body.GetVersion()))
	dst = append(dst, 0, 0, 0, 0) // correlation id
	dst = append(dst, 0xff, 0xff) // no client id
	if body.IsFlexible() {
		dst = append(dst, 0) // no tagged fields
	}
	return body.AppendTo(dst)
}

// AppendAnswer appends an inter-broker response to dst. The encoding is that of AppendResponse without the
// length prefix. ReadAnswer decodes it.
func AppendAnswer(dst []byte, request Header, body kmsg.Response) []byte {
	body.SetVersion(ResponseVersion(request))
	return body.AppendTo(AppendResponseHeader(dst, request, body.IsFlexible()))
}

// ReadAnswer decodes the response to a request that AppendRequest encoded. It does not validate the declared
// sizes, so it is only for responses of other brokers, which are trusted. A malformed response yields an
// *Error.
func ReadAnswer(request kmsg.Request, answer []byte) (kmsg.Response, error) {
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	header := AppendResponseHeader(nil, Header{Key: request.Key()}, response.IsFlexible())
	if len(answer) < len(header) {
		return nil, Errorf(UnknownServerError, "answer of %d bytes has no header", len(answer))
	}
	if err := response.ReadFrom(answer[len(header):]); err != nil {
		return nil, Errorf(UnknownServerError, "malformed answer to %s version %d: %v",
			kmsg.NameForKey(request.Key()), request.GetVersion(), err)
	}
	return response, nil
}
