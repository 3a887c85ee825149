package bucket

import (
	"fmt"
	"io"
	"net/http"
	"strings"
)

// service is what the kinds of bucket that are reached by HTTP have in common.
type service struct {
	transport *transport
	prefix    string // empty, or ends with a slash
	secrets   []string
}

func (*service) requireMarker(*marker) {}

func (s *service) rest() { s.transport.next.CloseIdleConnections() }

// fillRange reads the answer to a request for a range. The size of content is -1 if it is unknown.
func fillRange(into []byte, offset int64, content io.Reader, size int64, header http.Header) error {
	// A service may answer with the whole object, which will do if its beginning was asked for.
	sent := header.Get("Content-Range")
	if !strings.HasPrefix(sent, fmt.Sprintf("bytes %d-", offset)) && (sent != "" || offset > 0) {
		return permanentError{fmt.Errorf("the service sent the range %q, not the one from %d on", sent, offset)}
	}
	if size >= 0 && size < int64(len(into)) {
		return errShort(offset + int64(len(into)))
	}
	_, err := io.ReadFull(content, into)
	return err
}

// readWhole reads an answer of at most limit bytes. The size of content is -1 if it is unknown.
func readWhole(content io.Reader, size, limit int64) ([]byte, error) {
	if size > limit {
		return nil, permanentError{errLarge(size, limit)}
	}
	if size >= 0 {
		data := make([]byte, size)
		_, err := io.ReadFull(content, data)
		return data, err
	}
	most := min(limit, maxStoredBytes)
	data, err := io.ReadAll(io.LimitReader(content, most+1))
	if int64(len(data)) > most {
		return nil, permanentError{fmt.Errorf("the object has more than the limit of %d bytes", most)}
	}
	return data, err
}

func errOutside(key string) error {
	return permanentError{fmt.Errorf("the service listed %q, which is not in that folder", key)}
}

func slashed(folder string) string {
	if folder == "" {
		return ""
	}
	return folder + "/"
}
