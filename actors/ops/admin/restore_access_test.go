package admin

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestARestoreThatRequiresALoginCanStillBePolled(t *testing.T) {
	restored := false
	handler := newRouter(Options{
		Access: Access{Update: func(a *Access) { a.RequireLogin = restored }},
		Job: func(context.Context, any) (Job, error) {
			restored = true
			return Job{ID: "7"}, nil
		},
	}, []Route{
		route("POST /admin/restore", alterCluster, restore, ""),
		route("GET /admin/jobs/{id}", alterCluster, describeJob, ""),
	})
	for _, c := range []struct {
		method, path, host string
		want               int
	}{
		{"POST", "/admin/restore", "127.0.0.1", http.StatusOK},
		{"GET", "/admin/jobs/7", "127.0.0.1", http.StatusOK},
		{"GET", "/admin/jobs/7", "192.0.2.1", http.StatusUnauthorized},
		{"GET", "/admin/jobs/7?node=2", "127.0.0.1", http.StatusUnauthorized},
		{"GET", "/admin/jobs/8", "127.0.0.1", http.StatusUnauthorized},
		{"POST", "/admin/restore", "127.0.0.1", http.StatusUnauthorized},
	} {
		r := httptest.NewRequest(c.method, "http://localhost"+c.path, strings.NewReader(`{"from":"bucket"}`))
		r.RemoteAddr = c.host + ":1234"
		r.Header.Set("Content-Type", "application/json")
		w := httptest.NewRecorder()
		if handler.ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("%+v: got %d %s", c, w.Code, w.Body)
		}
	}
}
