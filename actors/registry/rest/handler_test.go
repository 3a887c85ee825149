//test:race

package rest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/actors/registry/rest"
	"github.com/chronik-go/chronik/internal/schema"
)

const v1 = "application/vnd.schemaregistry.v1+json"

func register(subject, text string) string {
	return "POST /subjects/" + subject + "/versions {\"schema\":`" + text + "`}"
}

func expect(t *testing.T, w *httptest.ResponseRecorder, status int, text string) {
	t.Helper()
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		t.Errorf("got %d %s, want %d with %s", w.Code, w.Body, status, text)
	}
}

func TestContentNegotiation(t *testing.T) {
	h := registrytest.Handler()
	for accept, want := range map[string]string{
		"": v1, "*/*": v1, "text/html, application/*;q=.1": v1, "*/*, Application/JSON": "application/json",
		v1 + ";q=0.5, application/json; q=0.6": "application/json",
	} {
		if w := send(h, "GET /subjects", "Accept", accept); w.Code != 200 || w.Header().Get("Content-Type") != want {
			t.Errorf("Accept %q: got %d %v", accept, w.Code, w.Header())
		}
	}
	const put = `PUT /mode {"mode":"READWRITE"}`
	expect(t, send(h, put, "Accept", "text/*, application/json;q=0"), 406, `"error_code":406`)
	expect(t, send(h, put, "Content-Type", "text/plain"), 415, `"error_code":415`)
	expect(t, send(h, put, "Content-Type", "Application/JSON; charset=UTF-8"), 200, "READWRITE")
	expect(t, send(h, "PUT /mode \uFEFF{\"mode\":\r\n\" readwrite \"}"), 200, "READWRITE")
	expect(t, send(h, "PUT /config/s {\"alias\":\"\xe9\"}"), 400, "encoding")
	expect(t, send(h, "PUT /config/s {\"alias\":\"\xe9\"}", "Content-Type", v1+";charset=ISO-8859-1"), 200, "é")
}

func TestOnlyTheClusterIDIsServedBeforeAuthentication(t *testing.T) {
	h := rest.Handler(rest.Options{ClusterID: func() string { return "cluster" }, Authenticate: func(w http.ResponseWriter, _ *http.Request) (rest.Caller, bool) {
		rest.WriteError(w, 401, 401, "Unauthorized")
		return nil, false
	}})
	expect(t, send(h, "GET /subjects"), 401, "Unauthorized")
	if w := send(h, "GET /"); w.Code != 401 || w.Header().Get("Chronik-Cluster-Id") != "cluster" {
		t.Errorf("got %d %v", w.Code, w.Header())
	}
}

func TestASchemaThatTheNodeCannotParseIsRefused(t *testing.T) {
	h := rest.Handler(rest.Options{Store: registrytest.NewStore(), ParserBytes: 1 << 20})
	expect(t, send(h, register("s", `"int"`+strings.Repeat(" ", 20_000))), 200, `{"id":1}`)
	expect(t, send(h, register("s", `"long"`+strings.Repeat(" ", 40_000))), 422, "memory.limit")
}

func TestLargeRequestsAreRefused(t *testing.T) {
	h := rest.Handler(rest.Options{Store: registrytest.NewStore(), Limits: schema.Limits{Bytes: 100, Depth: 3, References: 1}})
	expect(t, send(h, register("s", `"int"`+strings.Repeat(" ", 95))), 200, `{"id":1}`)
	expect(t, send(h, register("s", `"long"`+strings.Repeat(" ", 95))), 422, "42209")
	expect(t, send(h, register("s", `[[[[]]]]`)), 422, "limit")
	large := strings.Repeat(" ", 1<<20)
	expect(t, send(h, "PUT /config "+large), 413, "limit")
	for range 20 { // Each body of unknown length has to release its share of the memory.
		body, w := strings.NewReader(large), httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("PUT", "/config", io.MultiReader(body)))
		if expect(t, w, 413, "limit"); body.Len() == 0 {
			t.Fatal("the whole body was read")
		}
	}
}

// follower is a store whose local catalog is behind, and whose writes can lose a race.
type follower struct {
	*registrytest.Store
	local   *catalog.Catalog
	syncErr error
	rival   func()
}

func (f *follower) Current() (*catalog.Catalog, error) { return f.local, nil }

func (f *follower) Sync(ctx context.Context) (*catalog.Catalog, error) {
	if f.syncErr != nil {
		return nil, f.syncErr
	}
	var err error
	f.local, err = f.Store.Sync(ctx)
	return f.local, err
}

func (f *follower) Update(ctx context.Context, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	if _, err := change(f.local); err != nil {
		return err
	}
	f.rival()
	return f.Store.Update(ctx, change)
}

func newFollower() (*follower, http.Handler) {
	f := &follower{Store: registrytest.NewStore(), local: catalog.NewBuilder().Snapshot()}
	return f, rest.Handler(rest.Options{Store: f})
}

func TestOnlyKnownIDsAreServedWithoutTheLeader(t *testing.T) {
	f, h := newFollower()
	send(f.Handler(), register("s", `"int"`))
	expect(t, send(h, "GET /schemas/ids/1"), 200, "int")
	f.syncErr = errors.New("no leader")
	expect(t, send(h, "GET /schemas/ids/1?subject=s&fetchMaxId=false"), 200, "int")
	expect(t, send(h, "GET /schemas/ids/2"), 500, "50001")
	f.syncErr = context.DeadlineExceeded
	expect(t, send(h, "GET /subjects"), 500, "50002")
}

func TestAFollowerDoesNotAnswerWithTheSchemaOfAnotherContext(t *testing.T) {
	f, h := newFollower()
	send(f.Handler(), register("s", `"int"`))
	send(h, "GET /subjects")
	send(f.Handler(), register(":.eu:t", `"long"`))
	expect(t, send(h, "GET /schemas/ids/1?subject=t"), 200, "long")
}

func TestARegistrationThatLosesARaceIsCheckedAgain(t *testing.T) {
	f, h := newFollower()
	f.rival = func() { send(f.Handler(), register("s", `"string"`)) }
	expect(t, send(h, register("s", `"int"`)), 409, "incompatible")
	f.rival = func() { send(f.Handler(), register("t", `"int"`)) }
	expect(t, send(h, register("t", `"long"`)), 200, `{"id":3}`)
}

// blockingCaller holds each request while it resolves its references.
type blockingCaller struct {
	tenant
	blocked atomic.Int32
	release chan struct{}
}

func (c *blockingCaller) Authorize(_ rest.Action, subject string) bool {
	if subject == "slow" {
		c.blocked.Add(1)
		<-c.release
	}
	return true
}

func TestConcurrentParsingIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		caller := &blockingCaller{release: make(chan struct{})}
		h := rest.Handler(rest.Options{Store: registrytest.NewStore(), Authenticate: func(http.ResponseWriter, *http.Request) (rest.Caller, bool) { return caller, true }})
		send(h, register("s", `"int"`))
		var clients sync.WaitGroup
		for range 10 {
			clients.Go(func() {
				send(h, `POST /subjects/s {"schema":"[]","references":[{"name":"T","subject":"slow","version":1}]}`)
			})
		}
		if synctest.Wait(); caller.blocked.Load() != 4 {
			t.Errorf("%d requests parse at once, want 4", caller.blocked.Load())
		}
		expect(t, send(h, "GET /schemas/ids/1"), 200, "int")
		expect(t, send(h, register("s", `"long"`)), 500, "50002")
		close(caller.release)
		clients.Wait()
		expect(t, send(h, register("s", `"long"`)), 200, `{"id":2}`)
	})
}

func TestAFileWithBOMAndCRLFHasTheIDOfTheCleanFile(t *testing.T) {
	for format, texts := range map[string][2]string{
		"AVRO":     {`{"type":"array","items":"int"}`, "{\"items\":{\"type\":\"int\"},\r\n\"type\":\"array\"}"},
		"JSON":     {`{"type":"string","maxLength":1}`, "{\"maxLength\":1,\r\n\"type\":\"string\"}"},
		"PROTOBUF": {`syntax="proto3"; message M { M m = 1; }`, "// note\r\nsyntax=\"proto3\";\r\nmessage M { .M m = 1; }"},
	} {
		h := registrytest.Handler()
		const line = "POST /subjects/%s/versions?normalize=true {\"schemaType\":%q,\"schema\":`%s`}"
		expect(t, send(h, fmt.Sprintf(line, "a", format, texts[0])), 200, `{"id":1}`)
		expect(t, send(h, fmt.Sprintf(line, "b", format, "\uFEFF"+texts[1])), 200, `{"id":1}`)
	}
}

func TestADescriptorFindsItsProtoFile(t *testing.T) {
	h := registrytest.Handler()
	send(h, "POST /subjects/s/versions {\"schemaType\":\"PROTOBUF\",\"schema\":`syntax=\"proto3\"; package p; message M { M m = 1; }`}")
	serialized := send(h, "GET /schemas/ids/1?format=serialized").Body.String()
	if strings.Contains(serialized, "message") {
		t.Fatalf("got %s, want a descriptor", serialized)
	}
	expect(t, send(h, "POST /subjects/s "+serialized), 200, `"id":1`)
}

func BenchmarkSchemaByID(b *testing.B) {
	records := make([]catalog.Record, 100_000)
	for i := range records {
		records[i].Key = fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":"s%d","version":1,"magic":1}`, i)
		records[i].Value = fmt.Appendf(nil, `{"id":%d,"schema":"{\"type\":\"int\",\"doc\":\"%0380d\"}"}`, i, i)
	}
	store := registrytest.NewStore()
	if err := store.Append(records...); err != nil {
		b.Fatal(err)
	}
	h, r := store.Handler(), httptest.NewRequest("GET", "/", nil)
	b.ReportAllocs()
	for id := 0; b.Loop(); id = (id + 7919) % len(records) {
		w := httptest.NewRecorder()
		r.URL.Path = fmt.Sprint("/schemas/ids/", id)
		if h.ServeHTTP(w, r); w.Code != 200 {
			b.Fatal(w.Body)
		}
	}
}
