package requestfault

import (
	"bytes"
	"reflect"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// Remainder returns the part of the request that is to be executed, or nil if there is none. It does not
// change the request.
func (h *Hit) Remainder() kmsg.Request {
	body := h.request.Body
	switch {
	case h.Action == DropRequest:
		return nil
	case h.Action != Fail, h.PartitionError() != nil:
		return body
	case h.Key == kmsg.Metadata:
		return h.remainingMetadata()
	case h.failsWhole():
		return nil
	}
	rest, isEmpty := h.prune(structOf(body), reflect.TypeOf(body.ResponseKind()).Elem(), h.root())
	if isEmpty {
		return nil
	}
	return rest.Addr().Interface().(kmsg.Request)
}

// failsWhole reports whether the error leaves nothing of the real response.
func (h *Hit) failsWhole() bool { return h.failsSession() || h.selects(h.root()) }

// prune returns a copy of a request's struct without the selected entries, and whether that leaves none.
func (h *Hit) prune(asked reflect.Value, answer reflect.Type, at scope) (rest reflect.Value, isEmpty bool) {
	rest, isEmpty = copyOf(asked), true
	for _, l := range listsOf(asked.Type(), answer) {
		for _, source := range l.sources {
			kept := reflect.MakeSlice(asked.FieldByName(source).Type(), 0, 0)
			for _, entry := range asked.FieldByName(source).Seq2() {
				inner := h.enter(at, l.blank(entry))
				isGone := h.selects(inner)
				if !isGone && h.selectsBelow(entry, l.field.Type.Elem(), inner) {
					entry, isGone = h.prune(entry, l.field.Type.Elem(), inner)
				}
				if !isGone {
					kept, isEmpty = reflect.Append(kept, entry), false
				}
			}
			if asked.FieldByName(source).Len() > 0 { // A null list differs from an empty one.
				rest.FieldByName(source).Set(kept)
			}
		}
	}
	return rest, isEmpty
}

func copyOf(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}

// firstLogDirsCode is the first DescribeLogDirs version with a top-level error code. Before it, only a
// directory has one.
const firstLogDirsCode = 3

// Rewrites reports whether Response changes the response. h may be nil.
func (h *Hit) Rewrites() bool { return h != nil && h.Action.fails() && h.PartitionError() == nil }

// Response returns what the client gets if Rewrites is true. served is the response to the Remainder, or nil
// if there was none. Response does not change it.
func (h *Hit) Response(served kmsg.Response) kmsg.Response {
	body := h.request.Body
	if h.Key == kmsg.Metadata {
		return h.metadataResponse(served)
	}
	if served == nil || h.failsWhole() {
		served = body.ResponseKind()
		served.(interface{ Default() }).Default()
	}
	answer := copyOf(structOf(served))
	if h.failsWhole() {
		h.setCode(answer)
	}
	if !hasSession(h.Key) {
		h.failLists(structOf(body), answer, h.root())
	}
	response := answer.Addr().Interface().(kmsg.Response)
	if dirs, is := response.(*kmsg.DescribeLogDirsResponse); is && body.GetVersion() < firstLogDirsCode {
		dirs.Dirs = []kmsg.DescribeLogDirsResponseDir{{ErrorCode: int16(h.Code)}}
	}
	return response
}

// failLists replaces the lists of a response's struct. The selected entries get the code, and the others stay
// as they were served. The order is that of the request, on which some clients rely.
func (h *Hit) failLists(asked, answer reflect.Value, at scope) {
	for _, l := range listsOf(asked.Type(), answer.Type()) {
		served := answer.FieldByIndex(l.field.Index)
		unused := map[scope][]int{}
		for i := range served.Len() {
			inner := h.enter(at, served.Index(i))
			unused[inner] = append(unused[inner], i)
		}
		merged := reflect.MakeSlice(l.field.Type, 0, served.Len())
		for entry := range l.entries(asked) {
			result := l.blank(entry)
			inner := h.enter(at, result)
			switch indexes := unused[inner]; {
			case h.selects(inner):
				h.setCode(result)
			case len(indexes) > 0:
				result.Set(served.Index(indexes[0]))
				unused[inner] = indexes[1:]
			case !h.selectsBelow(entry, result.Type(), inner):
				continue
			}
			if h.selects(inner) || h.selectsBelow(entry, result.Type(), inner) {
				h.failLists(entry, result, inner)
			}
			merged = reflect.Append(merged, result)
		}
		for i := range served.Len() { // These entries were served although the request does not name them.
			inner := h.enter(at, served.Index(i))
			if indexes := unused[inner]; len(indexes) > 0 && i >= indexes[0] && !h.selects(inner) {
				merged = reflect.Append(merged, served.Index(i))
			}
		}
		served.Set(merged)
	}
}

// setCode sets the error of a response's struct, if the struct has one.
func (h *Hit) setCode(answer reflect.Value) {
	code := answer.FieldByName("ErrorCode")
	if !code.IsValid() {
		return
	}
	code.SetInt(int64(h.Code))
	if message := answer.FieldByName("ErrorMessage"); message.IsValid() {
		assign(message, reflect.ValueOf("injected by the request fault "+strconv.Itoa(h.entry.ID)))
	}
	for _, name := range unknowns {
		if field := answer.FieldByName(name); field.IsValid() {
			field.SetInt(-1)
		}
	}
}

// carriesCode reports whether the code reaches the client in the version of the request. It does if another
// code changes the bytes of the response.
func (h *Hit) carriesCode() bool {
	encode := func(hit *Hit) []byte {
		response := hit.Response(nil)
		response.SetVersion(h.request.Body.GetVersion())
		return response.AppendTo(nil)
	}
	other := *h
	other.Code = protocol.None
	return !bytes.Equal(encode(h), encode(&other))
}
