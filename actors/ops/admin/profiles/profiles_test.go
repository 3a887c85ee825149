package profiles

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime/pprof"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/pprof/profile"
)

func get(ctx context.Context, handler http.HandlerFunc, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	handler(w, httptest.NewRequestWithContext(ctx, http.MethodGet, prefix+path, nil))
	return w
}

func parsed(t *testing.T, w *httptest.ResponseRecorder) *profile.Profile {
	t.Helper()
	p, err := profile.Parse(w.Body)
	if w.Code != http.StatusOK || err != nil {
		t.Fatalf("got %d and %v, want a profile", w.Code, err)
	}
	return p
}

func TestEachProfileIsListedAndServedInBothFormats(t *testing.T) {
	listing := get(t.Context(), Named, "").Body.String()
	for _, name := range []string{"allocs", "block", "goroutine", "heap", "mutex", "threadcreate"} {
		if !strings.Contains(listing, `"`+name+`?debug=1"`) {
			t.Errorf("the list has no link to %s", name)
		}
		parsed(t, get(t.Context(), Named, name+"?gc=1"))
		if text := get(t.Context(), Named, name+"?debug=1"); text.Header().Get("Content-Type") != plainText ||
			text.Body.Len() == 0 {
			t.Errorf("%s: got %v with %d bytes, want text", name, text.Header(), text.Body.Len())
		}
	}
	if stacks := get(t.Context(), Named, "goroutine?debug=2").Body.String(); !strings.Contains(stacks, t.Name()) {
		t.Errorf("the stacks lack this test: %s", stacks)
	}
}

func TestBadRequestsGetAReasonThatPprofShows(t *testing.T) {
	for path, want := range map[string]int{
		"nothing": http.StatusNotFound, "heap?seconds=0": http.StatusBadRequest,
		"heap?seconds=soon": http.StatusBadRequest, "heap?seconds=1&debug=1": http.StatusBadRequest,
	} {
		if w := get(t.Context(), Named, path); w.Code != want || w.Header().Get("X-Go-Pprof") == "" {
			t.Errorf("%s: got %d with %v, want %d", path, w.Code, w.Header(), want)
		}
	}
}

var loans = pprof.NewProfile("loans")

func TestSecondsSelectTheChangeOfAProfile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		borrow := func(count int) {
			for range count {
				loans.Add(new(int), 0)
			}
		}
		borrow(5)
		time.AfterFunc(time.Second, func() { borrow(3) })
		delta, total := parsed(t, get(t.Context(), Named, "loans?seconds=7")), int64(0)
		for _, sample := range delta.Sample {
			total += sample.Value[0]
		}
		if total != 3 || time.Duration(delta.DurationNanos) != 7*time.Second {
			t.Errorf("got %d entries in %v, want 3 in 7s", total, time.Duration(delta.DurationNanos))
		}
	})
}

func TestRecordingsEndWithTheirClientAndRunOneAtATime(t *testing.T) {
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if w := get(gone, Trace, "trace?seconds=1e300"); !bytes.HasPrefix(w.Body.Bytes(), []byte("go 1.")) {
		t.Errorf("got %d with %.20q, want a trace", w.Code, w.Body)
	}
	if p := parsed(t, get(gone, CPU, "profile")); p.PeriodType.Type != "cpu" {
		t.Errorf("got a profile of %s", p.PeriodType.Type)
	}
	if err := pprof.StartCPUProfile(io.Discard); err != nil {
		t.Fatal(err)
	}
	defer pprof.StopCPUProfile()
	if w := get(gone, CPU, "profile"); w.Code != http.StatusInternalServerError ||
		w.Header().Get("Content-Disposition") != "" {
		t.Errorf("got %d with %v for a second CPU profile", w.Code, w.Header())
	}
}

// deadlineRecorder is a ResponseWriter that remembers its write deadline.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (w *deadlineRecorder) SetWriteDeadline(at time.Time) error { w.deadline = at; return nil }

func TestRecordingOutlastsTheWriteTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := context.WithValue(t.Context(), http.ServerContextKey, &http.Server{WriteTimeout: 30 * time.Second})
		w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		Named(w, httptest.NewRequestWithContext(ctx, http.MethodGet, prefix+"loans?seconds=600", nil))
		if left := time.Until(w.deadline); left != 30*time.Second {
			t.Errorf("got %v to write the profile, want 30s", left)
		}
	})
}

func TestSymbolsNameTheFunctionsAtAddresses(t *testing.T) {
	address := reflect.ValueOf(CPU).Pointer()
	got := get(t.Context(), Symbols, fmt.Sprintf("symbol?junk+%#x+0", address)).Body.String()
	if !strings.HasPrefix(got, fmt.Sprintf("num_symbols: 1\n%#x ", address)) || !strings.HasSuffix(got, ".CPU\n") {
		t.Errorf("got %q", got)
	}
}
