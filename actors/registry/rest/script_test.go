package rest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/actors/registry/rest"
)

// tenant may do everything with the subjects that have its prefix, and prints its audit entries.
type tenant struct {
	prefix string
	out    *strings.Builder
}

func (c tenant) May(_ rest.Action, subject string) bool { return strings.HasPrefix(subject, c.prefix) }

func (c tenant) Authorize(action rest.Action, subject string) bool {
	if !c.May(action, subject) {
		fmt.Fprintf(c.out, "  audit: denied %q\n", subject)
	}
	return c.May(action, subject)
}

func (c tenant) Changed(action, subject string, err error) {
	if c.prefix != "" {
		fmt.Fprintf(c.out, "  audit: %s %q succeeded=%t\n", action, subject, err == nil)
	}
}

// abridged leaves GUIDs and timestamps out of a response, and reduces that of a registration to the id unless it
// has metadata or rules.
func abridged(line, body string) string {
	var registered struct{ ID, Metadata, RuleSet json.RawMessage }
	if registration.MatchString(line) && json.Unmarshal([]byte(body), &registered) == nil && registered.ID != nil &&
		registered.Metadata == nil && registered.RuleSet == nil {
		return fmt.Sprintf(`{"id":%s}`, registered.ID)
	}
	return identityFields.ReplaceAllString(body, "")
}

var registration = regexp.MustCompile(`^POST \S*/subjects/[^/ ]+/versions[ ?]`)

var identityFields = regexp.MustCompile(`"guid":"[^"]*",|,"guid":"[^"]*"|,"ts":\d+`)

var backquoted = regexp.MustCompile("`[^`]*`")

// send is sendFull with an abridged response.
func send(h http.Handler, line string, headers ...string) *httptest.ResponseRecorder {
	w := sendFull(h, line, headers...)
	w.Body = bytes.NewBufferString(abridged(line, w.Body.String()))
	return w
}

// sendFull serves "METHOD TARGET BODY". Text in backquotes becomes a JSON string.
func sendFull(h http.Handler, line string, headers ...string) *httptest.ResponseRecorder {
	method, remainder, _ := strings.Cut(line, " ")
	target, body, _ := strings.Cut(remainder, " ")
	r := httptest.NewRequest(method, target, strings.NewReader(backquoted.ReplaceAllStringFunc(body, func(text string) string {
		quoted, _ := json.Marshal(strings.Trim(text, "`")) // A string always has a JSON form.
		return string(quoted)
	})))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// TestScripts runs each file of testdata against a new registry. The command "send [as=PREFIX] [full]" sends
// one request for each line. Without "full", the responses are abridged. The command "append" writes
// a record to the log for each line "KEY VALUE".
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var caller tenant
		store := registrytest.NewStore()
		h := rest.Handler(rest.Options{
			Store: store, Version: "v1.2.3", Commit: "abc", ClusterID: func() string { return "cluster" },
			Authenticate: func(http.ResponseWriter, *http.Request) (rest.Caller, bool) { return caller, true },
		})
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			caller = tenant{out: &strings.Builder{}}
			d.MaybeScanArgs(t, "as", &caller.prefix)
			for line := range strings.SplitSeq(d.Input, "\n") {
				if d.Cmd == "append" {
					key, value, _ := strings.Cut(line, " ")
					if err := store.Append(catalog.Record{Key: []byte(key), Value: []byte(value)}); err != nil {
						t.Fatal(err)
					}
					continue
				}
				w := sendFull(h, line)
				body := w.Body.String()
				if !d.HasArg("full") {
					body = abridged(line, body)
				}
				fmt.Fprintln(caller.out, strings.TrimSpace(fmt.Sprint(w.Code, " ", body)))
			}
			return caller.out.String()
		})
	})
}
