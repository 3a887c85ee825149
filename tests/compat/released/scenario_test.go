package released

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// A scenario uses nodes as an operator does, and notes how they answer. It does not judge the answers: the record of
// the last release does. Its steps are the subjects of that record, so a step must not change once it is released.
type scenario struct {
	t    *testing.T
	seen *observations
	// variables are substituted for $NAME in steps, so that no record has an address or a path.
	variables map[string]string
	// target is the node that steps go to, and situation tells equal steps apart that expect different answers.
	target    *testNode
	situation string
}

func newScenario(t *testing.T, seen *observations) *scenario {
	return &scenario{t: t, seen: seen, variables: map[string]string{"DIR": t.TempDir()}}
}

// expand substitutes variables. An unknown one becomes a newly reserved loopback address.
func (s *scenario) expand(text string) string {
	return os.Expand(text, func(name string) string {
		if s.variables[name] == "" {
			address, err := node.FreeAddress()
			s.must(err)
			s.variables[name] = address
		}
		return s.variables[name]
	})
}

func (s *scenario) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// context bounds one wait.
func (s *scenario) context() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), node.Deadline)
	s.t.Cleanup(cancel)
	return ctx
}

// until repeats an attempt while it returns an error.
func (s *scenario) until(attempt func() error) {
	s.t.Helper()
	ctx := s.context()
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, 250*time.Millisecond) {
		err := attempt()
		if err == nil {
			return
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			s.t.Fatalf("after %s: %v", node.Deadline, err)
		}
	}
}

// testNode is a server with its configuration file.
type testNode struct {
	*node.Process
	config, http string
}

// commonSettings make a node cheap, and keep a stalled machine from looking like a dead peer, a hung actor or a
// full disk.
const commonSettings = `
data_dir = "$DIR/%[1]s"
bind.kafka = "$%[1]s_KAFKA"
bind.metrics = "$%[1]s_HTTP"
storage = { wal_file_bytes = "4MiB", reserve_bytes = 0 }
limits.peer_silence = "3m"
limits.hang_time = "3m"
groups = { offsets_partitions = 1, initial_rebalance_delay = "1ms" }
transactions.state_partitions = 1
`

// configure writes the configuration of a node, and makes that node the target. Its Kafka address is $NAME_KAFKA.
func (s *scenario) configure(name, settings string) *testNode {
	s.target = &testNode{config: filepath.Join(s.variables["DIR"], name+".toml"), http: s.expand("$" + name + "_HTTP")}
	s.variables[name+"_CONFIG"] = s.target.config
	writeFile(s.t, s.target.config, []byte(s.expand(fmt.Sprintf(commonSettings, name)+settings)))
	return s.target
}

// launch starts a node, and waits until its HTTP listener answers.
func (s *scenario) launch(name, settings string) *testNode {
	s.t.Helper()
	launched := s.configure(name, settings)
	process, err := node.Launch(node.Options{Binary: *server, Config: launched.config, HTTP: launched.http})
	s.must(err)
	launched.Process = process
	s.t.Cleanup(func() {
		if process.Kill(); s.t.Failed() {
			s.t.Logf("log of node %s:\n%s", name, process.Log())
		}
	})
	s.until(func() error {
		select {
		case <-process.Exited():
			s.t.Fatalf("node %s has ended: %v", name, process.Err())
		default:
		}
		_, err := s.send("GET /healthz", "")
		return err
	})
	return launched
}

// start starts a node, and waits until it serves.
func (s *scenario) start(name, settings string) *testNode {
	s.t.Helper()
	started := s.launch(name, settings)
	s.must(started.Await(s.context()))
	return started
}

// timedOut matches how a command reports that one of its own timeouts has passed, as it may on a stalled machine.
var timedOut = regexp.MustCompile(`deadline exceeded|timed out|i/o timeout|no answer in time|not answer within`)

// run runs a command line against the target, and notes its exit status and its JSON keys.
func (s *scenario) run(line string, input ...string) {
	s.t.Helper()
	s.until(func() error {
		args := strings.Fields(line)
		for i := range args {
			args[i] = s.expand(args[i])
		}
		environment := []string{"CHRONIK_CONFIG=" + s.target.config, s.expand("CHRONIK_PROFILES=$DIR/profiles.toml")}
		stdout, stderr, status := execute(s.t, *server, environment, strings.Join(input, "\n"), args...)
		if status != 0 && timedOut.Match(stderr) {
			return fmt.Errorf("%s: %s", line, stderr)
		}
		if status != 0 {
			s.t.Logf("%s: exit status %d: %s", line, status, stderr)
		}
		s.noteOutput(line, status, stdout)
		return nil
	})
}

func (s *scenario) noteOutput(line string, status int, stdout []byte) {
	if s.situation != "" {
		line += " (" + s.situation + ")"
	}
	s.seen.mu.Lock()
	defer s.seen.mu.Unlock()
	s.seen.outputs.add(line, append(jsonKeys(stdout), fmt.Sprint("exit status ", status))...)
}

// answer is an HTTP response.
type answer struct {
	status    int
	mediaType string
	body      []byte
}

// unrouted tells that the node does not know the route.
func (a answer) unrouted() bool {
	return a.status == http.StatusNotFound || a.status == http.StatusMethodNotAllowed
}

// apiKey is the key of nodes whose configuration has one.
const apiKey = "key-for-tests"

// send sends a request, written as "METHOD PATH", to the target. A wildcard such as {id} in the path stands
// for the variable of that name.
func (s *scenario) send(request, body string) (answer, error) {
	address := s.target.http
	request, toRegistry := strings.CutPrefix(request, registryPrefix)
	if toRegistry {
		address = s.expand("$REGISTRY")
	}
	request = strings.ReplaceAll(request, "{", "${")
	method, path, _ := strings.Cut(s.expand(request), " ")
	sent, err := http.NewRequestWithContext(s.context(), method, "http://"+address+path, strings.NewReader(s.expand(body)))
	s.must(err)
	if toRegistry {
		sent.Header.Set("Content-Type", "application/json")
	} else if s.situation != withoutKey {
		sent.Header.Set("X-API-Key", apiKey)
	}
	response, err := http.DefaultTransport.RoundTrip(sent)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()
	got := answer{status: response.StatusCode}
	got.mediaType, _, _ = mime.ParseMediaType(response.Header.Get("Content-Type")) // A missing type is noted as empty.
	got.body, err = io.ReadAll(response.Body)
	return got, err
}

// withoutKey is the situation in which requests carry no API key.
const withoutKey = "without the key"

// await repeats a request until its answer is final and matches all the given expressions, ignoring spaces.
func (s *scenario) await(request, body string, patterns ...string) (got answer) {
	s.t.Helper()
	s.until(func() (err error) {
		if got, err = s.send(request, body); err != nil || got.unrouted() {
			return err
		}
		compact := bytes.Join(bytes.Fields(got.body), nil)
		final := got.status != http.StatusAccepted && got.status != http.StatusGatewayTimeout
		for _, pattern := range patterns {
			final = final && regexp.MustCompile(pattern).Match(compact)
		}
		if !final {
			return fmt.Errorf("%s: got %d %s, want a final answer with %q", request, got.status, got.body, patterns)
		}
		return nil
	})
	return got
}

// call is await, and notes the answer.
func (s *scenario) call(request, body string, patterns ...string) {
	s.t.Helper()
	s.noteAnswer(request, body, s.await(request, body, patterns...))
}

// job starts a job, and notes its final state. Whether the first answer is already final depends on timing.
func (s *scenario) job(request, body string) {
	s.t.Helper()
	var got answer
	s.until(func() (err error) {
		if got, err = s.send(request, body); err == nil && got.status == http.StatusGatewayTimeout {
			return fmt.Errorf("%s: %s", request, got.body)
		}
		return err
	})
	var started struct{ ID string }
	if json.Unmarshal(got.body, &started) == nil && started.ID != "" {
		got = s.await("GET /admin/jobs/"+started.ID, "")
		s.noteAnswer("GET /admin/jobs/{id}", "after "+request, got)
	}
	s.noteAnswer(request, body, got)
}

// noteAnswer notes the status, the media type and the JSON keys of an answer under its route. Each fact begins with
// the query, the body and the situation that have led to it.
func (s *scenario) noteAnswer(request, body string, got answer) {
	if got.unrouted() {
		return
	}
	route, query, _ := strings.Cut(request, "?")
	prefix := strings.Join(strings.Fields(query+" "+body+" "+s.situation), " ")
	if prefix != "" {
		prefix = "(" + prefix + ") "
	}
	facts := []string{fmt.Sprint("status ", got.status), "media type " + got.mediaType}
	if strings.HasSuffix(got.mediaType, "json") {
		facts = append(facts, jsonKeys(got.body)...)
	}
	s.seen.mu.Lock()
	defer s.seen.mu.Unlock()
	for _, fact := range facts {
		s.seen.routes.add(route, prefix+fact)
	}
}

// scrape notes the metrics on a page once each of the named ones has a series.
func (s *scenario) scrape(path string, names ...string) {
	s.t.Helper()
	s.until(func() error {
		got := s.await("GET "+path, "")
		found := metricsOn(got.body)
		var missing []string
		for _, name := range names {
			if found[name] == nil && !got.unrouted() {
				missing = append(missing, name)
			}
		}
		if len(missing) > 0 {
			return fmt.Errorf("%s has no series of %v", path, missing)
		}
		s.noteAnswer("GET "+path, "", got)
		s.seen.mu.Lock()
		defer s.seen.mu.Unlock()
		for name, facts := range found {
			s.seen.metrics.add(name, facts...)
		}
		return nil
	})
}
