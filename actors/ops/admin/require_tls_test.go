package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRequireTLSRefusesLoginsFromOtherMachinesOverPlainHTTP(t *testing.T) {
	o := options()
	o.APIKey, o.Access.RequireTLS, o.Recent = "key", true, func() []byte { return nil }
	pages := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { healthz(&o, w, r) })
	handler := withPages(Routes(o), o.Access.requireTLS(pages))
	for path, plain := range map[string]int{"/login": 403, "/admin/log": 403, "/readyz": 200, "/metrics": 200} {
		for _, c := range []struct {
			scheme, from string
			want         int
		}{{"http", "192.0.2.1:5", plain}, {"https", "192.0.2.1:5", 200}, {"http", "127.0.0.1:5", 200}} {
			r, w := httptest.NewRequest(http.MethodGet, c.scheme+"://localhost"+path, nil), httptest.NewRecorder()
			r.RemoteAddr = c.from
			r.Header.Set(APIKeyHeader, o.APIKey)
			r.Header.Set("X-Forwarded-Proto", "https") // Any client can write this.
			if handler.ServeHTTP(w, r); w.Code != c.want {
				t.Errorf("%s by %s from %s: got %d, want %d", path, c.scheme, c.from, w.Code, c.want)
			}
		}
	}
}
