package telemetry

import (
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/chronik-go/chronik/protocol/batch"
)

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func exporterFor(t *testing.T, to Collector) *exporter {
	e := newExporter(to)
	t.Cleanup(e.client.CloseIdleConnections)
	return e
}

// forward pushes a report and waits for the collector's answer to it.
func (s *stage) forward() {
	s.push(ann, batch.NoCompression, encode(s.T, report("x")))
	s.awaitWrite()
}

func TestTheEndpointIsABaseURLOrACompleteOne(t *testing.T) {
	for path, want := range map[string]string{ // the requests of two writes
		"":                  "/v1/metrics /v1/metrics ",
		"/?key=a":           "/v1/metrics?key=a /v1/metrics?key=a ",
		"/otlp":             "/otlp/v1/metrics /otlp/v1/metrics ",
		"/otlp/":            "/otlp/v1/metrics /otlp/v1/metrics ",
		"/otlp/v1/metrics/": "/otlp/v1/metrics/ /otlp/v1/metrics/ ",
		"/custom":           "/custom/v1/metrics /custom /custom ",
	} {
		var got lines
		e := exporterFor(t, Collector{Endpoint: serve(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(&got, r.RequestURI+" ")
			if strings.HasPrefix(r.URL.Path, "/custom/") {
				http.NotFound(w, r)
			}
		}) + path})
		first, second := e.export(t.Context(), nil), e.export(t.Context(), nil)
		if first.err != nil || second.err != nil || got.String() != want {
			t.Errorf("%q: got %q with %v and %v, want %q", path, got.String(), first.err, second.err, want)
		}
	}
}

func TestAnUnavailablePathNeitherHidesTheCompleteURLNorLosesReports(t *testing.T) {
	for _, c := range []struct {
		asBase, asWritten int
		delivered         bool
	}{{503, 200, true}, {502, 200, true}, {503, 404, false}, {404, 503, false}, {429, 200, false}} {
		e := exporterFor(t, Collector{Endpoint: serve(t, func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{"/in" + defaultPath: c.asBase, "/in": c.asWritten}[r.URL.Path])
		}) + "/in"})
		if got := e.export(t.Context(), nil); (got.err == nil) != c.delivered || got.final {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

// OTLP specification, "Retryable Response Codes".
func TestOnlyFourStatusCodesAreRetried(t *testing.T) {
	for want, codes := range map[string][]int{
		"forwarded": {200, 202, 204}, "retrying": {429, 502, 503, 504}, "dropped": {400, 401, 404, 408, 413, 500},
	} {
		for _, code := range codes {
			collector, log := newMock(t), new(lines)
			collector.answer(code)
			s := newStage(t, collector.URL, log)
			s.forward()
			forwarded, _ := s.shown("chronik_client_reports_forwarded_total")
			lost, _ := s.shown("chronik_client_reports_lost_total")
			if (forwarded == 1) != (want == "forwarded") || (lost == 1) != (want == "dropped") ||
				want != "forwarded" && log.count(want) != 1 {
				t.Errorf("%d: got %v forwarded, %v lost and the log %s, want %s", code, forwarded, lost, log, want)
			}
		}
	}
}

// OTLP specification, "OTLP/HTTP Throttling".
func TestRetryAfterIsHonoured(t *testing.T) {
	s := newStage(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(http.StatusTooManyRequests)
	}), io.Discard)
	s.forward()
	s.clock.Advance(29 * time.Second)
	s.subscribe(ann) // The actor answers after any flush that was due.
	if got := s.flushes.Load(); got != 0 {
		t.Fatalf("got %d retries before the time", got)
	}
	s.clock.Advance(time.Second)
	s.awaitWrite()

	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-1": 0, "120": 2 * time.Minute, "99999999999999999999": maxRetryAfter,
		"Thu, 01 Jan 2026 00:05:00 GMT": 5 * time.Minute, "Wed, 31 Dec 2025 00:00:00 GMT": 0,
	} {
		if got := retryDelay(header, now); got != want {
			t.Errorf("%q: got %s, want %s", header, got, want)
		}
	}
}

// OTLP specification, "Partial Success".
func TestAPartialSuccessIsCountedAndNotRetried(t *testing.T) {
	log := new(lines)
	s := newStage(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", protobufType)
		_, _ = io.WriteString(w, "\x0a\x0b\x08\x03\x12\x07too old")
	}), log)
	s.forward()
	s.forward()
	if got, _ := s.shown("chronik_client_points_rejected_total"); got != 6 || log.count("too old") != 1 {
		t.Errorf("got %v rejected points and the log %s, want 6 and one warning", got, log)
	}
}

func TestHeadersReachATrustedCollectorAndNoError(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", protobufType)
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = w.Write(protowire.AppendString([]byte{0x08, 16, 0x12}, "unknown key "+r.Header.Get("Api-Key")))
	}))
	defer server.Close()
	to := Collector{Endpoint: server.URL + "?key=hush", Headers: http.Header{"Api-Key": {"hush-hush"}}}
	log := new(lines)
	newStage(t, to.Endpoint, log).forward()
	if log.count("x509") != 1 || log.count("hush") != 0 {
		t.Errorf("without the CA: got %s", log)
	}
	to.Roots = x509.NewCertPool()
	to.Roots.AddCert(server.Certificate())
	if err := exporterFor(t, to).export(t.Context(), nil).err; err == nil || err.Error() != "status 401: unknown key (secret)" {
		t.Errorf("with the CA: got %v", err)
	}
}

func TestRedirectsKeepTheBodyAndTheServer(t *testing.T) {
	other := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("another server got the request") })
	for _, c := range []struct {
		code      int
		to        string
		delivered bool
	}{{307, "/moved", true}, {308, "/moved", true}, {302, "/login", false}, {307, other, false}, {307, defaultPath, false}} {
		e := exporterFor(t, Collector{Endpoint: serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == defaultPath {
				http.Redirect(w, r, c.to, c.code)
			}
		})})
		if got := e.export(t.Context(), []byte("reports")); (got.err == nil) != c.delivered {
			t.Errorf("%d to %s: got %v", c.code, c.to, got.err)
		}
	}
}
