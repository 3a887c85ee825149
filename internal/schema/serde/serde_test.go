//test:race

package serde

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema"
)

// fakeRegistry answers requests from a table, in the caller's goroutine.
type fakeRegistry struct {
	responses map[string]string // by path and query
	status    int               // If it is set, every request fails with it.
	requests  atomic.Int32
}

func (f *fakeRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	f.requests.Add(1)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	w := httptest.NewRecorder()
	switch body, found := f.responses[r.URL.RequestURI()]; {
	case f.status != 0:
		http.Error(w, "<html>", f.status)
	case found:
		fmt.Fprint(w, body)
	default:
		http.Error(w, `{"error_code":40403,"message":"Schema not found"}`, http.StatusNotFound)
	}
	return w.Result(), nil
}

func newFake(t *testing.T, responses map[string]string) (*Serde, *fakeRegistry) {
	registry := &fakeRegistry{responses: responses}
	client, err := NewClient("http://registry.invalid", registry)
	if err != nil {
		t.Fatal(err)
	}
	return New(client), registry
}

// response returns an Avro schema that refers to version 1 of some subjects.
func response(text string, subjects ...string) string {
	var references []string
	for _, subject := range subjects {
		references = append(references, fmt.Sprintf(`{"name":%q,"subject":%[1]q,"version":1}`, subject))
	}
	return fmt.Sprintf(`{"schema":%q,"references":[%s]}`, text, strings.Join(references, ","))
}

// one is the Avro int 1 with a header.
func one(id schema.ID) []byte { return append(schema.AppendHeader(nil, id), 2) }

func TestConcurrentCallersFetchASchemaOnce(t *testing.T) {
	s, registry := newFake(t, map[string]string{"/schemas/ids/7": response(`"int"`)})
	var callers sync.WaitGroup
	for range 20 {
		callers.Go(func() {
			if got, err := s.Decode(t.Context(), "", Field{Data: one(7)}); err != nil || got.ID != 7 || got.Type != schema.Avro || string(got.JSON) != "1" {
				t.Errorf("got %+v, %v", got, err)
			}
		})
	}
	if callers.Wait(); registry.requests.Load() != 1 {
		t.Errorf("got %d requests, want 1", registry.requests.Load())
	}
}

func TestDataWithoutASchemaID(t *testing.T) {
	s, _ := newFake(t, nil)
	for _, data := range [][]byte{nil, {0, 0, 0, 1}, []byte("plain text"), one(-5), {0, 0, 0, 0, 0, 0, 0, 42}} {
		if _, err := s.Decode(t.Context(), "", Field{Data: data}); !errors.Is(err, ErrNoHeader) {
			t.Errorf("%q: got %v", data, err)
		}
	}
}

func TestFailuresAreCachedBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, registry := newFake(t, map[string]string{"/schemas/ids/1": response(`"int"`)})
		expect := func(ctx context.Context, id schema.ID, want error, requests int32) {
			t.Helper()
			_, err := s.Decode(ctx, "", Field{Data: one(id)})
			if got := registry.requests.Swap(0); !errors.Is(err, want) || ctx.Err() == nil && got != requests {
				t.Errorf("id %d: got %v after %d requests, want %v after %d", id, err, got, want, requests)
			}
		}
		ctx := t.Context()
		ended, cancel := context.WithCancel(ctx)
		cancel()
		expect(ended, 1, context.Canceled, 0)
		expect(ctx, 1, nil, 1)
		expect(ctx, 2, ErrUnknownID, 1)
		expect(ctx, 2, ErrUnknownID, 0)
		registry.status = http.StatusForbidden // A refusal concerns one id.
		expect(ctx, 3, ErrUnavailable, 1)
		registry.status = http.StatusBadGateway // An outage concerns all that are not cached.
		expect(ctx, 4, ErrUnavailable, 1)
		expect(ctx, 5, ErrUnavailable, 0)
		expect(ctx, 1, nil, 0)
		registry.status, registry.responses["/schemas/ids/2"] = 0, response(`"int"`)
		time.Sleep(failureTTL)
		expect(ctx, 2, nil, 1)
	})
}

func TestCacheIsBounded(t *testing.T) {
	for size, want := range map[int]int{0: maxCachedIDs, maxCachedBytes / 4: 4, 2 * maxCachedBytes: 1} {
		c := newCache()
		for i := range 4 * maxCachedIDs {
			c.add(cacheKey{identifier: schema.Identifier{ID: schema.ID(i / 2)}}, cacheEntry{size: size})
		}
		if c.entries.Len() != want || c.bytes != want*size {
			t.Errorf("size %d: got %d entries with %d bytes, want %d entries", size, c.entries.Len(), c.bytes, want)
		}
	}
}

func TestReferencesAreFetchedOnceAndInTheirContext(t *testing.T) {
	s, registry := newFake(t, map[string]string{
		"/schemas/ids/1?subject=%3A.test%3A":         response(`{"type":"record","name":"A","fields":[{"name":"b","type":"B"}]}`, "B", "C"),
		"/subjects/:.test:B/versions/1?deleted=true": response(`{"type":"record","name":"B","fields":[{"name":"c","type":"C"}]}`, "C"),
		"/subjects/:.test:C/versions/1?deleted=true": response(`{"type":"enum","name":"C","symbols":["X","Y"]}`, "B"), // a cycle
	})
	if got, err := s.Decode(t.Context(), ":.test:", Field{Data: one(1)}); err != nil || string(got.JSON) != `{"b":{"c":"Y"}}` || registry.requests.Load() != 3 {
		t.Errorf("got %s, %v after %d requests", got.JSON, err, registry.requests.Load())
	}
	if _, err := s.Decode(t.Context(), "", Field{Data: one(1)}); !errors.Is(err, ErrUnknownID) {
		t.Errorf("in the default context: got %v", err)
	}
}

func TestAnEndlessChainOfReferencesIsRefused(t *testing.T) {
	s, registry := newFake(t, map[string]string{})
	for i := range schema.MaxLimits.References + 1 {
		registry.responses[fmt.Sprintf("/subjects/%d/versions/1?deleted=true", i)] = response(`"int"`, fmt.Sprint(i+1))
	}
	first := sr.Schema{Schema: `"int"`, References: []sr.SchemaReference{{Subject: "0", Version: 1}}}
	if _, err := Parse(t.Context(), s.client, "", first); !errors.Is(err, schema.ErrLimit) {
		t.Errorf("got %v", err)
	}
}

func TestTheSubjectSelectsTheContext(t *testing.T) {
	const guid = "01020304-0506-0708-090a-0b0c0d0e0f10"
	header := []byte{1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}
	enum := func(symbol string) string {
		return response(`{"type":"enum","name":"E","symbols":["X","` + symbol + `"]}`)
	}
	s, _ := newFake(t, map[string]string{
		"/schemas/ids/1?subject=a-value":                       response(`"E"`, "E"),
		"/schemas/ids/1?subject=b-value":                       response(`"E"`, "E"),
		"/schemas/ids/1/versions?deleted=true&subject=b-value": `[{"subject":":.eu:b-value","version":1}]`,
		"/subjects/E/versions/1?deleted=true":                  enum("DEFAULT"),
		"/subjects/:.eu:E/versions/1?deleted=true":             enum("EU"),
		"/schemas/guids/" + guid:                               response(`"E"`, "E"),
		"/schemas/guids/" + guid + "/ids":                      `[{"context":".","id":1},{"context":".eu","id":1}]`,
	})
	for subject, want := range map[string]string{"a-value": `"DEFAULT"`, "b-value": `"EU"`} {
		for _, field := range []Field{
			{Data: one(1)}, {Header: header, Data: []byte{2}}, {Header: schema.AppendHeader(nil, 1), Data: []byte{2}},
		} {
			if got, err := s.Decode(t.Context(), subject, field); string(got.JSON) != want || got.ID != 1 {
				t.Errorf("%s, %v: got %+v, %v, want %s", subject, field, got, err, want)
			}
		}
	}
	header[1] = 0
	if got, err := s.Decode(t.Context(), "", Field{Header: header, Data: one(1)}); !errors.Is(err, ErrUnknownID) || got.GUID == "" {
		t.Errorf("an unknown GUID: got %+v, %v", got, err)
	}
}

func TestAMessageThatDependsOnTheCountHasAWarning(t *testing.T) {
	const body = `{"id":1,"schemaType":"PROTOBUF","schema":"syntax='proto3'; message E { message First {} map<int32, E> m = 1; ` +
		`message A { int32 a = 1; } message B { int32 b = 1; int32 c = 2; } }"}`
	s, _ := newFake(t, map[string]string{"/schemas/ids/1": body, "/subjects/s/versions/latest": body})
	for payload, want := range map[string]string{
		"\x00": "", "\x04\x00\x00": "", "\x04\x00\x02\x08\x05": "", "\x04\x00\x06\x08\x05": "", "\x04\x00\x04\x10\x05": "",
		"\x04\x00\x04\x08\x05": "it is shown as the message E.B, as Java reads it, but is the message E.A",
	} {
		got, err := s.Decode(t.Context(), "", Field{Data: append(schema.AppendHeader(nil, 1), payload...)})
		if warning, _, _ := strings.Cut(got.Warning, " if "); err != nil || warning != want {
			t.Errorf("%q: got %+v, %v, want %q", payload, got, err, want)
		}
	}
	for message, warns := range map[string]bool{"": false, "E.First": false, "E.A": true, "E.B": true} {
		if encoder, err := s.Encoder(t.Context(), "s", Latest, message); err != nil || (encoder.Warning() != "") != warns {
			t.Errorf("%q: got %+v, %v", message, encoder, err)
		}
	}
}
