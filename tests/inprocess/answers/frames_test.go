package answers

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"go/ast"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// sent is a request as it goes over the wire.
type sent struct {
	request kmsg.Request // nil: bytes that are none
	frame   []byte
}

// Positions in a frame.
const (
	sizeBytes = 4
	atKey     = sizeBytes
	atVersion = atKey + 2
	atNumber  = atVersion + 2 // that the answer repeats
)

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("answers"))

// breaks are what can be done to a frame, by name, each with one argument.
var breaks = map[string]func(frame []byte, argument any) []byte{
	// cut takes bytes from the end; the size says so.
	"cut": func(frame []byte, n any) []byte { return sized(frame[:len(frame)-int(n.(int64))]) },
	// more appends bytes; the size says so.
	"more": func(frame []byte, text any) []byte { return sized(append(frame, unhex(text)...)) },
	// size says something else about what follows.
	"size": func(frame []byte, n any) []byte {
		binary.BigEndian.PutUint32(frame, uint32(n.(int64)))
		return frame
	},
	"key": func(frame []byte, n any) []byte {
		binary.BigEndian.PutUint16(frame[atKey:], uint16(n.(int64)))
		return frame
	},
	"version": func(frame []byte, n any) []byte {
		binary.BigEndian.PutUint16(frame[atVersion:], uint16(n.(int64)))
		return frame
	},
}

func sized(frame []byte) []byte {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-sizeBytes))
	return frame
}

func unhex(text any) []byte {
	decoded, err := hex.DecodeString(text.(string))
	if err != nil {
		panic(err)
	}
	return decoded
}

// frame builds a request, or BREAK(request, argument), or raw("hex").
func (vs values) frame(e ast.Expr, number int32) (sent, error) {
	if literal, ok := e.(*ast.CompositeLit); ok {
		r, err := vs.request(literal)
		if err != nil {
			return sent{}, err
		}
		return sent{r, formatter.AppendRequest(nil, r, number)}, nil
	}
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return sent{}, fmt.Errorf("%T is no request", e)
	}
	name, _ := call.Fun.(*ast.Ident)
	argument, err := vs.eval(call.Args[len(call.Args)-1])
	if err != nil {
		return sent{}, err
	}
	if name.Name == "raw" {
		return sent{frame: unhex(argument)}, nil
	}
	change := breaks[name.Name]
	if change == nil || len(call.Args) != 2 {
		return sent{}, fmt.Errorf("%s is not known here, or takes two arguments", name.Name)
	}
	s, err := vs.frame(call.Args[0], number)
	if err != nil {
		return s, err
	}
	s.frame = change(s.frame, argument)
	return s, nil
}

// answer decodes what came back.
func (s sent) answer(body []byte) (kmsg.Response, error) {
	if s.request == nil {
		return nil, fmt.Errorf("%d bytes in answer to what is no request", len(body))
	}
	response := s.request.ResponseKind()
	version := int16(binary.BigEndian.Uint16(s.frame[atVersion:]))
	const unsupported = 35
	if key := s.request.Key(); key == int16(kmsg.ApiVersions) {
		if len(body) >= 2 && binary.BigEndian.Uint16(body) == unsupported {
			version = 0
		}
	} else if s.request.IsFlexible() {
		body = body[1:] // no tags in the header
	}
	response.SetVersion(version)
	return response, response.ReadFrom(body)
}
