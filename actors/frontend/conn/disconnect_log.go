package conn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/rs/zerolog"
)

// logPeriod is the minimum time between two log lines with the same reason.
const logPeriod = time.Minute

// logSamplers has a rate limiter for each reason for refusing or closing a connection that is logged.
type logSamplers map[string]*zerolog.BurstSampler

func newLogSamplers() logSamplers {
	c := make(logSamplers)
	for _, reason := range []string{
		RefusedTotal, RefusedHost, endedGarbage, endedVersion, endedNoMemory, endedByRequest, endedByWrite,
		endedIdle, endedRate, endedByFailure, endedTLS, endedLogin, endedSession,
	} {
		c[reason] = &zerolog.BurstSampler{Burst: 1, Period: logPeriod}
	}
	return c
}

// LogDisconnect logs why a client was refused or disconnected: one line for each reason in a minute. The
// metrics count them all.
func (m *Metrics) LogDisconnect(log *zerolog.Logger, reason string, err error) {
	if sampler := m.logSamplers[reason]; sampler != nil {
		sampled := log.Sample(sampler)
		sampled.Warn().Err(err).Str("reason", reason).Msg("client connection refused or closed")
	}
}

// worthLogging reports whether the end of a connection should be logged. A close by the client and an idle
// timeout are not.
func worthLogging(reason string, err error) bool {
	switch reason {
	case endedByWrite:
		return errors.Is(err, errKeepsDeleted) || errors.Is(err, errKeepsMemory) || errors.Is(err, errNotRead) ||
			errors.Is(err, errReadSegment) || errors.Is(err, errWriterPanic)
	case endedIdle:
		return errors.Is(err, errStalled)
	}
	return err != nil
}

// The errors that disconnect a client for making no progress.
var (
	errStalled = errors.New("client stopped in the middle of a request")
	errNotRead = errors.New("client does not read its replies")
)

// errInsecure wraps every TLS failure.
var errInsecure = errors.New("no TLS connection")

// explainTLSError adds the likely cause to the error of a TLS handshake. It leaves the error of a mere port
// probe unchanged.
func explainTLSError(err error) error {
	if plain, is := errors.AsType[tls.RecordHeaderError](err); is {
		begin := [4]byte(plain.RecordHeader[:])
		return fmt.Errorf("%w: %w", errInsecure, &notKafkaError{prefix: begin, cause: errNoTLS})
	}
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET) {
		return err
	}
	return fmt.Errorf("%w: %w", errInsecure, explainTimeout(err, errSlowTLS))
}

// The errors of clients that do not complete a TLS handshake.
var (
	errNoTLS   = errors.New("the client speaks without TLS on a listener that demands it")
	errSlowTLS = errors.New("the client has not finished the handshake in time")
)

// explainTimeout wraps err with meaning if err is an I/O timeout. It returns other errors unchanged.
func explainTimeout(err, meaning error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("%w: %w", meaning, err)
	}
	return err
}

// Reject counts a socket that will not become a connection, and closes it with a reset. See Reset.
func (m *Metrics) Reject(socket net.Conn, reason string) {
	m.refused.WithLabelValues(reason).Inc()
	Abort(socket)
}
