package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

const (
	// waitTimeout bounds each wait of a request: for the store, for memory and for a parser.
	waitTimeout = 30 * time.Second
	// maxConcurrentParsers bounds the CPU time that schemas take from the broker. Other requests wait.
	maxConcurrentParsers = 4
)

type handler struct {
	Options
	parsers     *semaphore.Weighted
	largeBodies *semaphore.Weighted
	parserBytes *semaphore.Weighted
}

// Handler returns the REST API of a store.
func Handler(o Options) http.Handler {
	o.Limits = cmp.Or(o.Limits, schema.DefaultLimits)
	if o.Compatibility == nil {
		o.Compatibility = func() schema.Level { return schema.Backward }
	}
	return &handler{
		Options: o, parsers: semaphore.NewWeighted(maxConcurrentParsers),
		largeBodies: semaphore.NewWeighted(maxLargeBodies), parserBytes: semaphore.NewWeighted(o.ParserBytes),
	}
}

// rawText is a response that is sent as it is, not as a JSON string.
type rawText string

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	q := &request{handler: h, writer: w, http: r, caller: unrestricted{}}
	if r.URL.Path == "/" && h.ClusterID != nil {
		// The command line checks this header before it sends the cluster's credentials to a discovered port.
		w.Header().Set("Chronik-Cluster-Id", h.ClusterID())
	}
	if h.Authenticate != nil {
		var ok bool
		if q.caller, ok = h.Authenticate(w, r); !ok {
			return
		}
	}
	mediaType := negotiate(r.Header.Values("Accept"))
	if mediaType == "" {
		write(w, mediaTypeV1, http.StatusNotAcceptable, statusError(http.StatusNotAcceptable))
		return
	}
	switch response, err := q.serve(); {
	case err != nil:
		refusal := h.toRefusal(err)
		write(w, mediaType, refusal.Status(), refusal)
	case response == nil:
		w.WriteHeader(http.StatusNoContent)
	default:
		write(w, mediaType, http.StatusOK, response)
	}
}

func (h *handler) toRefusal(err error) *catalog.Error {
	if refusal, ok := errors.AsType[*catalog.Error](err); ok {
		return refusal
	}
	h.Log.Debug().Err(err).Msg("registry request failed")
	if errors.Is(err, context.DeadlineExceeded) {
		return &catalog.Error{Code: catalog.CodeTimeout, Message: "Operation timed out: " + err.Error()}
	}
	message := "Error in the backend data store: " + err.Error()
	return &catalog.Error{Code: catalog.CodeStoreFailed, Message: message}
}

// WriteError answers with an error in the format of the API.
func WriteError(w http.ResponseWriter, status, code int, message string) {
	write(w, mediaTypeV1, status, catalog.Error{Code: code, Message: message})
}

func statusError(status int) error {
	return catalog.Errorf(status, "HTTP %d %s", status, http.StatusText(status))
}

func write(w http.ResponseWriter, mediaType string, status int, response any) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	// A write fails only if the client is gone.
	switch response := response.(type) {
	case rawText:
		_, _ = io.WriteString(w, string(response))
	case schemaList:
		_ = response.writeTo(w)
	default:
		_ = writeJSON(w, response)
	}
}

// writeJSON writes no final newline, because some clients convert the whole body to a number.
func writeJSON(w io.Writer, value any) error {
	data, err := json.Marshal(value)
	if err == nil {
		_, err = w.Write(data)
	}
	return err
}
