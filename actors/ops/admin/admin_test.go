//test:race

package admin

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/janitor"
)

// patience is the deadline against hangs.
const patience = 2 * time.Minute

func options() Options {
	registry := prometheus.NewRegistry()
	counter := prometheus.NewCounter(prometheus.CounterOpts{Name: "chronik_things_total", Help: "Things."})
	registry.MustRegister(counter)
	counter.Add(3)
	return Options{
		Address:  "127.0.0.1:0",
		Gatherer: registry,
		Ready:    func() error { return nil },
		Status:   func() Status { return Status{NodeID: 7, ClusterID: "cluster", Topics: 2, Leaders: 5} },
	}
}

func call(h http.Handler, method, path, remote, key string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, nil)
	r.RemoteAddr, r.Host = remote, "localhost:10001"
	if key != "" {
		r.Header.Set(APIKeyHeader, key)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestWhatIsServed(t *testing.T) {
	h := Routes(options())
	for path, want := range map[string]string{
		"/": "/metrics", "/metrics": "chronik_things_total 3", "/healthz": "ok", "/readyz": "ready",
		"/admin/health": `"status": "healthy"`, "/admin/status": `"cluster_id": "cluster"`,
	} {
		if w := call(h, "GET", path, "10.0.0.1:5", ""); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	for _, path := range []string{"/nothing", "/debug/pprof/"} {
		if w := call(h, "GET", path, "10.0.0.1:5", ""); w.Code != http.StatusNotFound {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	var status Status
	if err := json.Unmarshal(call(h, "GET", "/admin/status", "10.0.0.1:5", "").Body.Bytes(), &status); err != nil {
		t.Fatal(err)
	}
	if status.NodeID != 7 || !status.Ready || status.Leaders != 5 || status.Build.Go == "" {
		t.Errorf("status: %+v", status)
	}
}

func TestANodeThatIsNotReadySaysWhy(t *testing.T) {
	o := options()
	o.Ready = func() error { return errors.New("replaying the log") }
	h := Routes(o)
	for _, path := range []string{"/readyz", "/admin/health"} {
		if w := call(h, "GET", path, "10.0.0.1:5", ""); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "replaying the log") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	if w := call(h, "GET", "/admin/status", "10.0.0.1:5", ""); !strings.Contains(w.Body.String(), `"not_ready": "replaying the log"`) {
		t.Errorf("status: %s", w.Body)
	}
	if w := call(h, "GET", "/healthz", "10.0.0.1:5", ""); w.Code != http.StatusOK {
		t.Errorf("healthz: %d", w.Code)
	}
}

// TestAFullDiskKeepsNoConsumersOut: who decides where clients go leaves the disk out; for all others a node whose
// disk is full is not ready, as it takes no records.
func TestAFullDiskKeepsNoConsumersOut(t *testing.T) {
	full := fmt.Errorf("storage: %w", &janitor.ShortageError{Dir: "/data"})
	for _, test := range []struct {
		ready error
		query string
		want  int
		says  string
	}{
		{nil, "?exclude=disk", http.StatusOK, "ready\n"},
		{full, "", http.StatusServiceUnavailable, "records are refused"},
		{full, "?probe=1", http.StatusServiceUnavailable, "records are refused"},
		{full, "?exclude=disk", http.StatusOK, "ready for consumers only: storage: the disk of /data"},
		{errors.New("replaying the log"), "?exclude=disk", http.StatusServiceUnavailable, "replaying the log"},
		{nil, "?exclude=dsik", http.StatusBadRequest, `exclude="dsik" is not known; there is exclude=disk`},
	} {
		o := options()
		o.Ready = func() error { return test.ready }
		w := call(Routes(o), "GET", "/readyz"+test.query, "10.0.0.1:5", "")
		if w.Code != test.want || !strings.Contains(w.Body.String(), test.says) {
			t.Errorf("%v%s: got %d %s, want %d and %q", test.ready, test.query, w.Code, w.Body, test.want, test.says)
		}
	}
}

// TestTheNextNodeWaitsForMissedRecords: a node that has just started is not ready, for those who ask so, before its
// replicas have what they missed. After that they may lag as they like.
func TestTheNextNodeWaitsForMissedRecords(t *testing.T) {
	behind := PartitionStatus{Leader: 1, Replicas: []int32{1, 7}, InSync: []int32{1}}
	others := PartitionStatus{Leader: 7, Replicas: []int32{1, 7}, InSync: []int32{7}}
	offline := PartitionStatus{Leader: -1, Replicas: []int32{1, 7}, InSync: []int32{}}
	uptime, unsettled := 1.0, []PartitionStatus(nil)
	o := options()
	o.Status = func() Status { return Status{NodeID: 7, UptimeSeconds: uptime} }
	o.Cluster = func() ClusterStatus { return ClusterStatus{Unsettled: unsettled} }
	asked := func(h http.Handler, query string) int {
		return call(h, "GET", "/readyz"+query, "10.0.0.1:5", "").Code
	}
	h := Routes(o)
	for _, step := range []struct {
		name      string
		uptime    float64
		unsettled []PartitionStatus
		want      int
	}{
		{"its leader may not be known yet", 1, []PartitionStatus{offline}, http.StatusServiceUnavailable},
		{"a replica is behind", 100, []PartitionStatus{others, behind}, http.StatusServiceUnavailable},
		{"another node is behind, and nobody can tell of the rest", 100, []PartitionStatus{others, offline}, http.StatusOK},
		{"it has caught up once", 200, []PartitionStatus{behind}, http.StatusOK},
	} {
		uptime, unsettled = step.uptime, step.unsettled
		if got := asked(h, "?exclude=disk&include=copies"); got != step.want {
			t.Errorf("%s: got %d, want %d", step.name, got, step.want)
		}
		if got := asked(h, ""); got != http.StatusOK {
			t.Errorf("%s: got %d for clients, want 200", step.name, got)
		}
	}
	if got := asked(h, "?include=everything"); got != http.StatusBadRequest {
		t.Errorf("got %d for an unknown wish, want 400", got)
	}
}

func TestProblemsReachReadyzWithoutTextAndTheStatusWithoutSecrets(t *testing.T) {
	o := options()
	o.Cluster = nil
	o.Status = func() Status { return Status{Reported: Alarm{}.For("get https://hush@id.example/?key=hush: EOF")} }
	w := call(Routes(o), "GET", "/readyz?include=cluster", "10.0.0.1:5", "")
	if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "id.example") {
		t.Errorf("got %d, %s", w.Code, w.Body)
	}
	status := call(Routes(o), "GET", "/admin/status", "10.0.0.1:5", "").Body.String()
	if strings.Contains(status, "hush") || !strings.Contains(status, "id.example") {
		t.Errorf("got %s", status)
	}
}

func TestProfilesAreServedWhenSwitchedOn(t *testing.T) {
	o := options()
	o.Pprof = true
	if w := call(Routes(o), "GET", "/debug/pprof/goroutine?debug=1", "10.0.0.1:5", ""); w.Code != http.StatusOK {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestARouteWithoutAPermissionCannotBeServed(t *testing.T) {
	for _, one := range []Route{route("GET /admin/new", Permission{}, healthz, ""), route("POST /admin/new", public, healthz, "")} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s is served with the permission %+v", one.Pattern, one.Permission)
				}
			}()
			newRouter(options(), []Route{one})
		}()
	}
}

func TestChangesNeedTheKeyOrLoopback(t *testing.T) {
	const passed = http.StatusNotFound // behind the guard, a node that has no such call
	for _, test := range []struct {
		configured, remote, sent string
		want                     int
	}{
		{"", "127.0.0.1:5", "", passed},
		{"", "[::1]:5", "", passed},
		{"", "[::ffff:127.0.0.1]:5", "", passed},
		{"", "10.0.0.1:5", "", http.StatusForbidden},
		{"", "10.0.0.1:5", "guess", http.StatusForbidden},
		{"secret", "127.0.0.1:5", "", http.StatusUnauthorized},
		{"secret", "127.0.0.1:5", "guess", http.StatusUnauthorized},
		{"secret", "10.0.0.1:5", "secret", passed},
		{"", "nonsense", "", http.StatusForbidden},
	} {
		o := options()
		o.APIKey = test.configured
		for method, path := range map[string]string{"POST": "/admin/add-node", "DELETE": "/admin/faults", "GET": "/admin/log"} {
			if w := call(Routes(o), method, path, test.remote, test.sent); w.Code != test.want {
				t.Errorf("%+v %s: got %d, want %d", test, method, w.Code, test.want)
			}
		}
	}
}

func newSystem(t *testing.T) *kit.System {
	t.Helper()
	system := kit.NewSystem(kit.SystemConfig{Name: "admin-test"})
	t.Cleanup(system.Shutdown)
	return system
}

func TestTheActorServesUntilItIsStopped(t *testing.T) {
	system := newSystem(t)
	owner := kittest.NewProbe(system, "owner")
	o := options()
	o.Owner = owner.Address
	admin := system.Spawn("admin", Spec(o))
	url := "http://" + kittest.Expect[Opened](t, owner, patience).Addr.String() + "/healthz"
	client := &http.Client{Timeout: patience}
	response, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(response.Body)
	_ = response.Body.Close()
	if string(body) != "ok\n" {
		t.Errorf("got %q", body)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := system.StopAndWait(ctx, admin); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Get(url); err == nil {
		t.Error("HTTP is served after the actor stopped")
	}
}

func TestATakenPortIsAClearError(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }()
	system := newSystem(t)
	owner := kittest.NewProbe(system, "owner")
	o := options()
	o.Address, o.Owner = other.Addr().String(), owner.Address
	system.Spawn("admin", Spec(o))
	failed := kittest.Expect[Failed](t, owner, patience)
	if !errors.Is(failed.Err, syscall.EADDRINUSE) || !strings.Contains(failed.Err.Error(), "taken by another process; set bind.metrics") {
		t.Errorf("got %v", failed.Err)
	}
}

func TestAServerThatEndsIsOpenedAgain(t *testing.T) {
	system := newSystem(t)
	owner := kittest.NewProbe(system, "owner")
	o := options()
	o.Owner = owner.Address
	admin := system.Spawn("admin", Spec(o))
	for generation := 1; generation <= 6; generation++ {
		kittest.Expect[Opened](t, owner, patience)
		admin.Tell(served{generation: generation - 1, err: io.ErrUnexpectedEOF}) // of an earlier opening: no matter
		admin.Tell(served{generation: generation, err: io.ErrUnexpectedEOF})
	}
	if failed := kittest.Expect[Failed](t, owner, patience); !errors.Is(failed.Err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", failed.Err)
	}
}

// TestQuietConnectionsKeepNobodyOut: clients that say nothing, before their first request or after one, hold
// all slots.
func TestQuietConnectionsKeepNobodyOut(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	limited := bound(inner, maxConnections)
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ConnState: limited.trackState}
	done := make(chan error, 1)
	go func() { done <- server.Serve(limited) }()
	defer func() { _ = server.Close(); <-done }()
	ask := func() net.Conn {
		client, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = client.Close() })
		_ = client.SetDeadline(time.Now().Add(patience))
		if _, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: here\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		if _, err := http.ReadResponse(bufio.NewReader(client), nil); err != nil {
			t.Fatalf("a client is kept out: %v", err)
		}
		return client
	}
	for range 2 * maxConnections {
		ask()
		silent, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = silent.Close() })
	}
}

func TestConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		inner, err := network.Listen(t.Context(), "tcp", "here:10001")
		if err != nil {
			t.Fatal(err)
		}
		b := bound(inner, maxConnections)
		for range maxConnections {
			b.slots <- struct{}{}
		}
		accepted := make(chan error, 1)
		go func() {
			conn, err := b.Accept()
			if err == nil {
				err = conn.Close()
			}
			accepted <- err
		}()
		client, err := network.DialContext(t.Context(), "tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = client.Close() }()
		synctest.Wait()
		select {
		case <-accepted:
			t.Fatal("one connection too many was accepted")
		default:
		}
		<-b.slots
		if err := <-accepted; err != nil {
			t.Fatal(err)
		}
		b.slots <- struct{}{} // its slot came back
		go func() {
			_, err := b.Accept()
			accepted <- err
		}()
		_ = b.Close()
		if err := <-accepted; !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v", err)
		}
	})
}
