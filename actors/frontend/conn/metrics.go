package conn

import (
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/protocol"
)

// Metrics are the metrics that all connections of a broker share.
type Metrics struct {
	open              atomic.Int64
	clientAnswers     atomic.Int64
	consoleAnswers    atomic.Int64
	produces          [LatencyBuckets]atomic.Int64
	conns             sync.Map // *stats of each open connection → nil
	bytesIn, bytesOut prometheus.Counter
	budgetWaits       prometheus.Counter
	budgetWaitSeconds prometheus.Counter
	ended             *prometheus.CounterVec
	seconds           []prometheus.Observer // by API key; nil where the key is not served
	unserved          prometheus.Counter
	refused           *prometheus.CounterVec
	handshakes        *prometheus.CounterVec
	logins            *prometheus.CounterVec
	logSamplers       logSamplers
}

// The values of the label reason of chronik_connections_refused_total.
const (
	RefusedTotal  = "total"  // too many connections
	RefusedHost   = "host"   // too many of one client host, or the broker drains
	RefusedAccept = "accept" // accepting failed
)

// The values of the label reason of chronik_connections_ended_total.
const (
	endedByClient   = "client"    // it closed the connection
	endedIdle       = "idle"      // no request for a long time, or one that stalled
	endedGarbage    = "garbage"   // not Kafka, or a malformed request
	endedVersion    = "version"   // an API or version that is not served
	endedByWrite    = "write"     // replies could not be sent
	endedByRequest  = "request"   // a produce with acks=0 failed, or a request could not be answered
	endedDrained    = "drained"   // the broker closed it gracefully
	endedByFailure  = "failure"   // the actor failed
	endedNoMemory   = "no_memory" // a half-read request got no memory in time
	endedTLS        = "tls"       // the TLS handshake failed, or the certificate was rejected
	endedLogin      = "login"     // SASL authentication failed, or a request came before it
	endedSession    = "session"   // the SASL session expired without re-authentication
	endedRevoked    = "revoked"   // the credential was revoked or has expired
	endedKilled     = "killed"    // an administrator closed it
	endedStalled    = "stalled"   // the node is stalled, which the health monitor has logged
	endedRate       = "rate"      // a host opens connections too fast
	endedInjected   = "injected"  // a fault on a request has closed it
	metricNamespace = "chronik"
)

// NewMetrics registers the metrics with a registry, which may be nil.
func NewMetrics(registry prometheus.Registerer, sessions *fetch.Sessions, budget *kit.Budget) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Namespace: metricNamespace, Name: name, Help: help})
	}
	counters := func(name, help string, labels ...string) *prometheus.CounterVec {
		opts := prometheus.CounterOpts{Namespace: metricNamespace, Name: name, Help: help}
		return prometheus.NewCounterVec(opts, labels)
	}
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		opts := prometheus.GaugeOpts{Namespace: metricNamespace, Name: name, Help: help}
		return prometheus.NewGaugeFunc(opts, value)
	}
	latency := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: metricNamespace, Name: "request_duration_seconds",
		Help:    "Time from the arrival of a request to its reply being ready.",
		Buckets: prometheus.ExponentialBuckets(0.0001, 4, 9), // 100 µs to 6.5 s
	}, []string{"api"})
	m := &Metrics{
		bytesIn:           counter("connection_bytes_in_total", "Bytes of requests received."),
		bytesOut:          counter("connection_bytes_out_total", "Bytes of replies sent."),
		budgetWaits:       counter("request_memory_waits_total", "Requests that had to wait for memory."),
		budgetWaitSeconds: counter("request_memory_wait_seconds_total", "Time requests waited for memory."),
		unserved:          counter("requests_unserved_total", "Requests of an unsupported API or version."),
		ended:             counters("connections_ended_total", "Ended connections by reason.", "reason"),
		refused:           counters("connections_refused_total", "Refused connections by reason.", "reason"),
		handshakes: counters("tls_handshakes_total", "TLS handshakes of clients by result.",
			"listener", "result"),
		logins: counters("logins_total", "Logins of clients by mechanism and result.",
			"listener", "mechanism", "result"),
		seconds:     observers(latency),
		logSamplers: newLogSamplers(),
	}
	if registry != nil {
		registry.MustRegister(m.bytesIn, m.bytesOut, m.budgetWaits, m.budgetWaitSeconds,
			m.unserved, m.ended, m.refused, m.handshakes, m.logins, latency,
			gauge("connections", "Open client connections.", func() float64 { return float64(m.Open()) }),
			gauge("fetch_sessions", "Open fetch sessions.", func() float64 { return float64(sessions.Open()) }),
			gauge("fetch_session_partitions", "Partitions that fetch sessions remember.",
				func() float64 { return float64(sessions.Partitions()) }),
			gauge("request_memory_bytes", "Memory of unanswered requests.",
				func() float64 { return float64(budget.Used()) }))
	}
	return m
}

// observers looks every API up once, so that a request costs no map access.
func observers(latency *prometheus.HistogramVec) []prometheus.Observer {
	var all []prometheus.Observer
	for _, version := range protocol.Versions() {
		for len(all) <= int(version.Key) {
			all = append(all, nil)
		}
		name := kmsg.NameForKey(version.Key)
		if name == "" || name == "Unknown" {
			name = strconv.Itoa(int(version.Key))
		}
		all[version.Key] = latency.WithLabelValues(name)
	}
	return all
}

// Open returns how many connections there are.
func (m *Metrics) Open() int { return int(m.open.Load()) }

// Answered returns how many requests have been answered since the broker started.
func (m *Metrics) Answered() int64 { return m.clientAnswers.Load() + m.consoleAnswers.Load() }

// Refused counts a socket that never became a connection.
func (m *Metrics) Refused(reason string) { m.refused.WithLabelValues(reason).Inc() }

// answered counts a request whose reply is ready.
func (m *Metrics) answered(key int16, took time.Duration, console bool) {
	if console {
		m.consoleAnswers.Add(1)
	} else {
		m.clientAnswers.Add(1)
	}
	if kmsg.Key(key) == kmsg.Produce {
		m.produces[latencyBucket(took)].Add(1)
	}
	if key >= 0 && int(key) < len(m.seconds) && m.seconds[key] != nil {
		m.seconds[key].Observe(took.Seconds())
	}
}

// The values of the label result, for TLS handshakes and SASL authentications.
const (
	resultDone   = "done"
	resultFailed = "failed"
	resultBusy   = "busy" // rejected unchecked, because of overload
)

func resultOf(err error, isBusy bool) string {
	switch {
	case isBusy:
		return resultBusy
	case err != nil:
		return resultFailed
	}
	return resultDone
}

// countHandshake counts a TLS handshake.
func (m *Metrics) countHandshake(listener string, err error) {
	m.handshakes.WithLabelValues(listener, resultOf(err, errors.Is(err, errTooManyHandshakes))).Inc()
}

// countAuth counts a SASL authentication that has succeeded or failed.
func (m *Metrics) countAuth(listener, mechanism string, err error) {
	known, is := errors.AsType[*login.Error](err)
	m.logins.WithLabelValues(listener, mechanism, resultOf(err, is && known.Busy)).Inc()
}
