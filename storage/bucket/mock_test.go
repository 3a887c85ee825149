package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
)

const (
	mockBucket = "logs"
	mockKey    = "the-key"
	mockSecret = "the-secret"
	mockPage   = 2 // entries in a page of a listing
)

// mock is as much of S3 as the package uses. Of a signature it checks the name of the key.
type mock struct {
	*httptest.Server
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	mu      sync.Mutex
	objects map[string][]byte
	before  func(w http.ResponseWriter, r *http.Request) (answered bool)
	instead func(w http.ResponseWriter, r *http.Request, body []byte) // serves as another service than S3
}

func newMock(t *testing.T) *mock {
	m := &mock{objects: map[string][]byte{}}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	return m
}

// inVirtualTime runs a test with a mock on a network in memory, to which every host name leads.
func inVirtualTime(t *testing.T, test func(*testing.T, *mock)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		listener, err := network.Listen(t.Context(), "tcp", "127.0.0.1:9000")
		must(t, err)
		m := &mock{objects: map[string][]byte{}, Server: &httptest.Server{URL: "http://s3.localhost:9000"}}
		m.dial = func(ctx context.Context, kind, _ string) (net.Conn, error) {
			return network.DialContext(ctx, kind, listener.Addr().String())
		}
		server := &http.Server{Handler: m}
		go server.Serve(listener)
		defer time.Sleep(time.Minute) // net/http lingers on connections that it closes
		defer server.Close()
		test(t, m)
	})
}

// open returns a bucket that is connected to a mock of inVirtualTime.
func (m *mock) open(t *testing.T, options Options) Bucket {
	options.Dial = m.dial
	b := open(t, options)
	switch store := b.(checked).store.(type) {
	case *s3:
		store.transport.next.Proxy = nil
	case *azure:
		store.transport.next.Proxy = nil
	}
	return b
}

func (m *mock) options() Options {
	return Options{URL: "s3://" + mockBucket + "/a prefix/", Endpoint: m.URL, AccessKey: mockKey, SecretKey: mockSecret}
}

func (m *mock) intercept(before func(http.ResponseWriter, *http.Request) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.before = before
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	before := m.before
	m.mu.Unlock()
	if before == nil || !before(w, r) {
		m.serve(w, r)
	}
}

func (m *mock) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.instead != nil {
		m.instead(w, r, body)
		return
	}
	name, key, _ := strings.Cut(r.URL.Path[1:], "/")
	content, found := m.objects[key]
	sum := md5.Sum(body)
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+mockKey+"/"):
		refuse(w, http.StatusForbidden, "InvalidAccessKeyId")
	case name != mockBucket:
		refuse(w, http.StatusNotFound, "NoSuchBucket")
	case r.URL.Query().Has("list-type"):
		m.list(w, r)
	case r.Method == http.MethodDelete:
		delete(m.objects, key)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodGet && !found:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	case r.Method == http.MethodGet:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
	case r.URL.RawQuery != "" || r.ContentLength < 0 || r.Header.Get("X-Amz-Content-Sha256") != "UNSIGNED-PAYLOAD":
		refuse(w, http.StatusNotImplemented, "NotImplemented")
	case found && r.Header.Get("If-None-Match") == "*":
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
	case r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]):
		refuse(w, http.StatusBadRequest, "BadDigest")
	default:
		m.objects[key] = body
		w.Header().Set("ETag", `"no-md5"`)
	}
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>so says\nthe mock of %s</Message></Error>", code, mockSecret)
}

func (m *mock) list(w http.ResponseWriter, r *http.Request) {
	type entry struct {
		Key, Prefix string `xml:",omitempty"`
		Size        int
	}
	var page struct {
		XMLName                  xml.Name `xml:"ListBucketResult"`
		Contents, CommonPrefixes []entry
		IsTruncated              bool
		NextContinuationToken    string
	}
	query := r.URL.Query()
	for _, key := range slices.Sorted(maps.Keys(m.objects)) {
		rest, below := strings.CutPrefix(key, query.Get("prefix"))
		if !below || key <= query.Get("continuation-token") {
			continue
		}
		if page.IsTruncated = len(page.Contents)+len(page.CommonPrefixes) == mockPage; page.IsTruncated {
			break
		}
		page.NextContinuationToken = key
		if folder, _, deeper := strings.Cut(rest, "/"); deeper && query.Get("delimiter") == "/" {
			page.CommonPrefixes = append(page.CommonPrefixes, entry{Prefix: query.Get("prefix") + folder + "/"})
		} else {
			page.Contents = append(page.Contents, entry{Key: key, Size: len(m.objects[key])})
		}
	}
	_ = xml.NewEncoder(w).Encode(page) // the client notices
}
