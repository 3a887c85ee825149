package telemetry

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/redact"
)

// maxResponseBytes bounds the read of a response body. The connection is reused only after a complete read.
const maxResponseBytes = 64 << 10

// write sends reports and tells the actor how that has ended. It runs on a goroutine of its own, no longer
// than its context allows.
func (e *exporter) write(ctx context.Context, actor kit.Address, body []byte) {
	var result delivered
	defer func() {
		if reason := recover(); reason != nil {
			result = delivered{err: fmt.Errorf("writing has failed: %v", reason), final: true}
		}
		result.err = redact.Error(result.err)
		actor.Tell(result)
	}()
	result = e.export(ctx, body)
}

// export posts to the candidate URLs until one takes the request. Gateways answer an unknown path with 400,
// 403, 502 or 503 as well as with 404. The failure is final only if it is so for every candidate.
func (e *exporter) export(ctx context.Context, body []byte) (result delivered) {
	for _, address := range e.urls {
		earlier := result
		if result = e.post(ctx, address, body); result.err == nil {
			e.urls = []string{address}
		} else if earlier.err != nil {
			result.err = fmt.Errorf("%w; without %s: %w", earlier.err, defaultPath, result.err)
			result.final = result.final && earlier.final
		}
		if !result.final && !result.noBackend {
			break
		}
	}
	return result
}

func (e *exporter) post(ctx context.Context, address string, body []byte) delivered {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return delivered{err: err, final: true}
	}
	request.Header = e.headers.Clone()
	if host := e.headers.Get("Host"); host != "" { // net/http ignores this one among the headers.
		request.Host = host
	}
	response, err := e.client.Do(request)
	if err != nil {
		return delivered{err: err}
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes)) // The status holds without a body.
	return e.resultOf(response, answer)
}
