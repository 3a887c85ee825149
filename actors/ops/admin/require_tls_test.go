package admin

import (
	"context"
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

func TestOtherListenersRefusePlainLoginsAndForeignHosts(t *testing.T) {
	for _, test := range []struct {
		access     Access
		from, host string
		want       int
	}{
		{Access{RequireTLS: true, RequireLogin: true}, "192.0.2.1:1", "localhost", http.StatusForbidden},
		{Access{RequireTLS: true, RequireLogin: true}, "127.0.0.1:1", "localhost", http.StatusUnauthorized},
		{Access{RequireTLS: true}, "192.0.2.1:1", "localhost", 0},
		{Access{}, "127.0.0.1:1", "evil.example", http.StatusForbidden},
		{Access{ProxyHosts: []string{"proxy.example"}}, "127.0.0.1:1", "proxy.example:80", 0},
	} {
		r := httptest.NewRequestWithContext(context.WithValue(t.Context(), bindHostKey{}, "127.0.0.1"), "GET", "/subjects", nil)
		r.RemoteAddr, r.Host = test.from, test.host
		_, refused := NewAuthenticator(test.access, "registry").Authenticate(http.Header{}, r)
		if refused == nil && test.want != 0 || refused != nil && refused.Status != test.want {
			t.Errorf("%+v: got %+v", test, refused)
		}
	}
}
