package schemahistory

import (
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/registry/registrytest"
)

func TestFalsifiedResponsesAreViolations(t *testing.T) {
	for _, test := range []struct {
		operation Operation
		falsify   func(*Response)
		want      string
	}{
		{Register, func(*Response) {}, "<nil>"},
		{Register, func(r *Response) { r.ID = 1 }, "the schema of id 1 has changed"},
		{Register, func(r *Response) { r.ErrorCode = 409 }, "a valid request is refused"},
		{GetByID, func(r *Response) { r.Schema = `"int"` }, `to "int"`},
		{GetByID, func(r *Response) { r.ErrorCode = 40403 }, "an acknowledged write"},
		{Lookup, func(r *Response) { r.ID += 1000 }, "the id of {"},
		{Lookup, func(r *Response) { r.Version = 1 }, "the id of version 1"},
		{SoftDelete, func(r *Response) { r.ErrorCode = 40404 }, "an acknowledged write"},
		{LookupAfterDelete, func(r *Response) { r.ErrorCode = 0 }, "the acknowledged delete"},
	} {
		server, h := httptest.NewServer(registrytest.Handler()), New()
		t.Cleanup(server.Close)
		writer := h.Writer(rand.New(rand.NewPCG(1, 0)))
		for q, ok := writer.Next(); ok && h.Counts().Registrations < 20; q, ok = writer.Next() {
			r, err := q.Send(t.Context(), server.Client(), server.URL)
			if err != nil {
				t.Fatal(err)
			}
			if q.Operation == test.operation {
				test.falsify(&r)
			}
			writer.Complete("node 1", r)
		}
		if err := h.Auditor().Finish(t.Context(), server.Client(), server.URL); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(h.Err()); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %q", test.operation, got, test.want)
		}
	}
}
