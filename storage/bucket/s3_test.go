package bucket

import (
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
)

func TestErrorResponsesAreExplained(t *testing.T) {
	for _, c := range []struct {
		status     int
		code, want string
		transient  bool
	}{
		{403, "SignatureDoesNotMatch", "wrong key", false},
		{403, "RequestTimeTooSkewed", "clocks", false},
		{403, "AccessDenied", "access denied", false},
		{403, "InvalidObjectState", "archive class", false},
		{404, "NoSuchBucket", "no such bucket", false},
		{503, "SlowDown", "throttled", true},
		{429, "Busy", "throttled", true},
		{500, "InternalError", "the service is failing", true},
		{504, "Timeout", "the service is failing", true},
		{400, "RequestTimeout", "refuses", true},
		{409, "ConditionalRequestConflict", "somebody else", true},
		{400, "Odd", "so says the mock of (secret)", false},
	} {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			var requests atomic.Int32
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
				requests.Add(1)
				refuse(w, c.status, c.code)
				return true
			})
			b, ctx, began := m.open(t, m.options()), t.Context(), time.Now()
			_, readErr := b.Read(ctx, "a", 1)
			_, listErr := b.List(ctx, "a")
			for _, err := range []error{readErr, listErr, b.Put(ctx, "a", BodyOf(nil)), b.Remove(ctx, "a")} {
				says(t, err, "s3://logs/a prefix", c.want, c.code)
			}
			if errors.Is(readErr, ErrArchived) != (c.code == "InvalidObjectState") {
				t.Errorf("%s: got %v, want ErrArchived for InvalidObjectState alone", c.code, readErr)
			}
			took, sent := time.Since(began)/4, requests.Load()
			retried := took >= 10*time.Second && took < 11*time.Second && sent >= 4*8 && sent <= 4*16
			if c.transient && !retried || !c.transient && sent != 4 {
				t.Errorf("%s: four calls sent %d requests, and took %s each", c.code, sent, took)
			}
		})
	}
}

func TestAnotherTimeInARefusalIsTakenForItsCause(t *testing.T) {
	m := newMock(t)
	m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Date", time.Now().Add(time.Hour).UTC().Format(http.TimeFormat))
		refuse(w, http.StatusForbidden, "AccessDenied")
		return true
	})
	says(t, open(t, m.options()).Remove(t.Context(), "a"), "clocks")
}

func TestABodyThatIsCutIsAskedForAgain(t *testing.T) {
	m := newMock(t)
	b := open(t, m.options())
	must(t, b.Put(t.Context(), "a", BodyOf([]byte("data"))))
	m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		m.intercept(nil)
		beginAnswer(w)
		panic(http.ErrAbortHandler)
	})
	data, err := b.Read(t.Context(), "a", 4)
	equal(t, string(data), err, "data")
}

// beginAnswer sends the first of four bytes.
func beginAnswer(w http.ResponseWriter) {
	w.Header().Set("Content-Length", "4")
	w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
	_, _ = w.Write([]byte("x")) // the client notices
	w.(http.Flusher).Flush()
}

func TestAWholeObjectIsNotTakenForARange(t *testing.T) {
	m := newMock(t)
	b := open(t, m.options())
	must(t, b.Put(t.Context(), "a", BodyOf([]byte("data"))))
	m.intercept(func(_ http.ResponseWriter, r *http.Request) bool { r.Header.Del("Range"); return false })
	says(t, b.ReadAt(t.Context(), "a", make([]byte, 2), 1), "range")
}

func TestAStalledRequestEnds(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		ctx, over := t.Context(), make(chan struct{})
		defer close(over)
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodGet {
				beginAnswer(w)
			}
			<-over
			return true
		})
		b := m.open(t, m.options())
		_, listErr := b.List(ctx, "")
		for _, err := range []error{
			listErr, b.ReadAt(ctx, "a", make([]byte, 4), 0), b.Remove(ctx, "a"), b.Put(ctx, "a", BodyOf(make([]byte, 16<<20))),
		} {
			says(t, err, "timed out")
		}
	})
}

func TestAServiceThatIsAwayIsNamed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		m.dial = memnet.New().DialContext // which refuses everybody
		says(t, m.open(t, m.options()).Remove(t.Context(), "a"), "s3://logs", "cannot be reached")
	})
}

func TestKeysComeFromOptionsThenEnvironmentThenFile(t *testing.T) {
	m, file := newMock(t), filepath.Join(t.TempDir(), "credentials")
	remove := func(key, secret string) error {
		options := m.options()
		options.AccessKey, options.SecretKey = key, secret
		return open(t, options).Remove(t.Context(), "a")
	}
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_CONFIG_FILE", file+".none")
	must(t, os.WriteFile(file, []byte("[default]\naws_access_key_id = "+mockKey+"\naws_secret_access_key = x\n"), 0o600))
	must(t, remove("", ""))
	t.Setenv("AWS_ACCESS_KEY_ID", "another")
	t.Setenv("AWS_SECRET_ACCESS_KEY", mockSecret)
	says(t, remove("", ""), "wrong key")
	must(t, remove(mockKey, mockSecret))
}

func TestAnAuthorityOfOnesOwn(t *testing.T) {
	m := &mock{objects: map[string][]byte{}}
	m.Server = httptest.NewUnstartedServer(m)
	m.Config.ErrorLog = log.New(io.Discard, "", 0)
	m.StartTLS()
	defer m.Close()
	options := m.options()
	says(t, open(t, options).Remove(t.Context(), "a"), "not trusted")
	options.CA = filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(options.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.Certificate().Raw}), 0o600))
	must(t, open(t, options).Put(t.Context(), "a", BodyOf([]byte("data"))))
}
