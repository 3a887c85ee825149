package profiles

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"io"
	"math"
	"net/http"
	"net/url"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	prefix    = "/debug/pprof/"
	plainText = "text/plain; charset=utf-8"
	// maxSeconds keeps a duration from overflowing. A recording also ends when its client leaves.
	maxSeconds = math.MaxInt32
)

// Named serves the runtime's profile that the path names, such as /debug/pprof/heap, or a list of all
// profiles. The parameter debug selects a text format, gc collects garbage before a heap profile, and seconds
// asks for the change during that time.
func Named(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, prefix)
	profile := pprof.Lookup(name)
	switch {
	case name == "":
		list(w)
	case profile == nil:
		refuse(w, http.StatusNotFound, "Unknown profile")
	case r.FormValue("seconds") != "":
		serveDelta(w, r, profile)
	default:
		serveSnapshot(w, r, profile)
	}
}

func list(w http.ResponseWriter) {
	setType(w, "text/html; charset=utf-8")
	fmt.Fprintf(w, "<!DOCTYPE html>\n<title>%s</title>\n<h1>%[1]s</h1>\n<ul>\n", prefix)
	item := func(link, name, note string) {
		fmt.Fprintf(w, "<li><a href=\"%s\">%s</a>: %s\n", html.EscapeString(link), html.EscapeString(name), note)
	}
	for _, profile := range pprof.Profiles() {
		link := url.URL{Path: profile.Name(), RawQuery: "debug=1"}
		item(link.String(), profile.Name(), fmt.Sprintf("%d entries", profile.Count()))
	}
	item("goroutine?debug=2", "stacks", "the stack of each goroutine")
	item("profile", "profile", "a CPU profile of 30 s, or of ?seconds=N")
	item("trace", "trace", "an execution trace of 1 s, or of ?seconds=N")
	item("cmdline", "cmdline", "the command line")
	item("symbol", "symbol", "the functions at the addresses ?A+B")
	fmt.Fprintln(w, "</ul>")
}

func serveSnapshot(w http.ResponseWriter, r *http.Request, profile *pprof.Profile) {
	if profile.Name() == "heap" && number(r, "gc") > 0 {
		runtime.GC()
	}
	debug := number(r, "debug")
	if debug == 0 {
		setDownload(w, profile.Name())
	} else {
		setType(w, plainText)
	}
	_ = profile.WriteTo(w, debug) // fails only when the client has gone
}

// CPU serves a CPU profile of the next 30 s, or of the time in the parameter seconds.
func CPU(w http.ResponseWriter, r *http.Request) {
	length := seconds(float64(number(r, "seconds")))
	record(w, r, "profile", cmp.Or(length, 30*time.Second), pprof.StartCPUProfile, pprof.StopCPUProfile)
}

// Trace serves an execution trace of the next second, or of the time in the parameter seconds.
func Trace(w http.ResponseWriter, r *http.Request) {
	asked, _ := strconv.ParseFloat(r.FormValue("seconds"), 64) // a malformed number selects the default
	record(w, r, "trace", cmp.Or(seconds(asked), time.Second), trace.Start, trace.Stop)
}

// record streams a recording, of which a process can make only one at a time.
func record(w http.ResponseWriter, r *http.Request, name string, length time.Duration,
	start func(io.Writer) error, stop func(),
) {
	extendDeadline(w, r, length)
	setDownload(w, name)
	if err := start(w); err != nil {
		refuse(w, http.StatusInternalServerError, fmt.Sprintf("cannot begin the %s: %v", name, err))
		return
	}
	defer stop()
	_ = backoff.Sleep(r.Context(), length) // fails only when the client has gone
}

// Symbols serves the names of the functions at the addresses of the query, which "+" separates.
func Symbols(w http.ResponseWriter, r *http.Request) {
	answer := bytes.NewBufferString("num_symbols: 1\n") // To pprof, any number above 0 means "some".
	for word := range strings.SplitSeq(r.URL.RawQuery, "+") {
		address, _ := strconv.ParseUint(word, 0, 64) // no function has the address 0
		if function := runtime.FuncForPC(uintptr(address)); function != nil {
			fmt.Fprintf(answer, "%#x %s\n", address, function.Name())
		}
	}
	setType(w, plainText)
	_, _ = answer.WriteTo(w) // fails only when the client has gone
}

// number returns a parameter, or 0 if it is missing or malformed.
func number(r *http.Request, name string) int {
	n, err := strconv.Atoi(r.FormValue(name))
	if err != nil {
		return 0
	}
	return n
}

// seconds returns 0 unless n is positive.
func seconds(n float64) time.Duration {
	if n > 0 {
		return time.Duration(min(n, maxSeconds) * float64(time.Second))
	}
	return 0
}

// extendDeadline adds the length of a recording to the server's write timeout.
func extendDeadline(w http.ResponseWriter, r *http.Request, length time.Duration) {
	if server, is := r.Context().Value(http.ServerContextKey).(*http.Server); is && server.WriteTimeout > 0 {
		deadline := time.Now().Add(length + server.WriteTimeout)
		_ = http.NewResponseController(w).SetWriteDeadline(deadline) // fails only for a writer without deadlines
	}
}

func setType(w http.ResponseWriter, mediaType string) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
}

func setDownload(w http.ResponseWriter, filename string) {
	setType(w, "application/octet-stream")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", filename))
}

// refuse sets the header without which go tool pprof does not show the reason.
func refuse(w http.ResponseWriter, status int, reason string) {
	w.Header().Del("Content-Disposition")
	w.Header().Set("X-Go-Pprof", "1")
	http.Error(w, reason, status)
}
