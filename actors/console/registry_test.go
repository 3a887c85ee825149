package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// decodeManyIDs decodes 1,000 different IDs, each of which must fail.
func decodeManyIDs(t *testing.T, transport roundTripFunc) {
	registry := Registry{BuiltIn: func(string, acl.Groups, string) http.RoundTripper { return transport }}
	decode := registry.Decoder(Person{}, serde.Subjects{}, time.Now())
	for id := range schema.ID(1000) {
		if decoded, err := decode(serde.Field{Data: schema.AppendHeader(nil, id+1)}); err == nil {
			t.Fatalf("ID %d: got %q, want an error", id+1, decoded.JSON)
		}
	}
}

func TestBinaryDataCausesFewLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, requests := registrytest.Handler(), 0
		decodeManyIDs(t, func(r *http.Request) (*http.Response, error) {
			requests++
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequest(r.Method, r.URL.String(), nil))
			return response.Result(), nil
		})
		if requests != maxFailedIDs {
			t.Errorf("got %d requests, want %d", requests, maxFailedIDs)
		}
	})
}

func TestASilentRegistryDelaysADecoderOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		decodeManyIDs(t, func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		})
		if waited := time.Since(begun); waited != lookupTime {
			t.Errorf("waited %v, want %v", waited, lookupTime)
		}
	})
}

func TestAMissingCAFileNamesItsSetting(t *testing.T) {
	_, err := OpenExternalRegistry(config.ExternalRegistry{URL: "https://127.0.0.1", CA: t.TempDir() + "/ca.pem"})
	if err == nil || !strings.Contains(err.Error(), "admin.registry.ca") {
		t.Errorf("got %v", err)
	}
}
