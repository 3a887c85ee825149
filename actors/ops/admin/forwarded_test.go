package admin

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
)

func localRequest() *http.Request {
	ctx := context.WithValue(context.Background(), http.LocalAddrContextKey, &net.TCPAddr{Port: 10001})
	r := httptest.NewRequestWithContext(context.WithValue(ctx, bindHostKey{}, "kafka-1"), "POST", "/admin/rebalance", nil)
	r.RemoteAddr, r.Host = "127.0.0.1:5", "localhost:10001"
	r.Header.Set("User-Agent", "curl")
	return r
}

func expectLocal(t *testing.T, name string, r *http.Request, want bool) {
	t.Helper()
	o, changed := options(), false
	o.Change = func(context.Context, Change) error { changed = true; return nil }
	Routes(o).ServeHTTP(httptest.NewRecorder(), r)
	address := map[bool]string{true: "127.0.0.1:5", false: "via-127.0.0.1:5"}[want]
	if changed != want || ClientAddress(r) != address {
		t.Errorf("%s: served %v as %s (%s), want %v as %s", name, changed, ClientAddress(r), WhyNotLocal(r), want, address)
	}
}

func TestAForwardedRequestIsNeverLocal(t *testing.T) {
	for _, name := range []string{
		"Forwarded", "Via", "X-Forwarded-For", "x-forwarded-proto", "X-Forwarded-Host", "X_Forwarded_For", "X-Real-IP",
		"True-Client-IP", "CF-Connecting-IP", "X-Cluster-Client-IP", "X-Original-URI", "X-Envoy-Internal", "Tailscale-User-Login",
	} {
		for _, value := range []string{"192.0.2.7", "127.0.0.1", ""} {
			r := localRequest()
			r.Header.Set(name, value)
			expectLocal(t, name+": "+value, r, false)
			if r.RemoteAddr = "10.0.0.1:5"; ClientAddress(r) != r.RemoteAddr {
				t.Errorf("%s has changed the address of a remote client to %s", name, ClientAddress(r))
			}
		}
	}
	r := localRequest()
	r.ProtoMinor = 0
	expectLocal(t, "HTTP/1.0", r, false)
}

func TestOnlyTheListenersOwnNamesAreLocal(t *testing.T) {
	own, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]bool{
		"127.0.0.1:10001": true, "[::1]:10001": true, "LocalHost": true, "localhost:8080": true, "0.0.0.0:10001": true,
		own + ":10001": true, "kafka-1:10001": true,
		"kafka-1": false, "kafka-1:8443": false, "upstream:10001": false, "192.0.2.7:10001": false, "": false,
		"pages.example:10001": false, "localhost.example": false,
	} {
		r := localRequest()
		r.Host = host
		expectLocal(t, host, r, want)
	}
}
