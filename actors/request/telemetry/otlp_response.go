package telemetry

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/chronik-go/chronik/internal/redact"
)

const (
	maxRetryAfter = time.Hour // A longer Retry-After is cut, so that one wrong answer does not end forwarding.
	maxMessage    = 300       // characters of a collector's message that are logged
)

// These fields are read by hand, because the generated package of the response imports gRPC and its gateway.
const (
	partialSuccessField = 1 // of ExportMetricsServiceResponse
	rejectedPointsField = 1 // of ExportMetricsPartialSuccess
	messageField        = 2 // of ExportMetricsPartialSuccess and of google.rpc.Status
)

// resultOf interprets a response by the section "OTLP/HTTP Response" of the OTLP specification.
func (e *exporter) resultOf(response *http.Response, body []byte) delivered {
	if !strings.Contains(response.Header.Get("Content-Type"), "protobuf") {
		body = nil // A proxy has answered.
	}
	if response.StatusCode/100 == 2 {
		partial, _ := protowire.ConsumeBytes(field(body, partialSuccessField, protowire.BytesType))
		rejected, _ := protowire.ConsumeVarint(field(partial, rejectedPointsField, protowire.VarintType))
		return delivered{rejected: max(int64(rejected), 0), warning: e.messageIn(partial)}
	}
	err := fmt.Errorf("status %d", response.StatusCode)
	if message := e.messageIn(body); message != "" {
		err = fmt.Errorf("%w: %s", err, message)
	}
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout:
		pause := response.Header.Get("Retry-After")
		return delivered{err: err, retryAfter: pause, noBackend: response.StatusCode/100 == 5 && pause == ""}
	}
	return delivered{err: err, final: true}
}

// messageIn returns the text of a status or a partial success, shortened and without secrets.
func (e *exporter) messageIn(encoded []byte) string {
	text, _ := protowire.ConsumeString(field(encoded, messageField, protowire.BytesType))
	return fmt.Sprintf("%.*s", maxMessage, redact.Text(e.secrets.Remove(text)))
}

// field returns an encoded message from the value of one field on. It returns nil if the field is missing or
// the message is malformed, and protowire reads nil as a zero value.
func field(message []byte, number protowire.Number, kind protowire.Type) []byte {
	for {
		found, foundKind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil
		}
		if found == number && foundKind == kind {
			return message[protowire.SizeTag(number):]
		}
		message = message[size:]
	}
}

// retryDelay returns the wait that a Retry-After header asks for, in seconds or as a date. It is zero if the
// header is missing, malformed or in the past.
func retryDelay(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if date, err := http.ParseTime(header); err == nil {
		return min(max(date.Sub(now), 0), maxRetryAfter)
	}
	return 0
}
