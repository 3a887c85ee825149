package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"html"
	"io"
	"maps"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	mockAccount = "account"
	mockSAS     = "sv=2022-11-02&sp=rwdl&sig=" + mockSecret
	mockToken   = "the-token"
)

// azureMock is as much of Azure Blob Storage as the package uses. Of a signature it checks the account.
type azureMock struct {
	*mock
	directories map[string]bool // nil without a hierarchical namespace
}

// asAzure turns a mock that has had no request into one of Azure.
func (m *mock) asAzure(hierarchical bool) *azureMock {
	a := &azureMock{mock: m}
	if hierarchical {
		a.directories = map[string]bool{}
	}
	m.instead = a.serve
	return a
}

func (m *azureMock) options() Options {
	return Options{
		URL: "azblob://" + mockAccount + "/" + mockBucket + "/a prefix/", SASToken: mockSAS,
		Endpoint: strings.Replace(m.URL, "s3.localhost", "localhost", 1),
		Dial:     dialLoopback,
	}
}

// dialLoopback keeps a test that goes wrong away from the cloud and the metadata service.
func dialLoopback(ctx context.Context, network, address string) (net.Conn, error) {
	if !strings.HasPrefix(address, "127.0.0.1:") {
		return nil, fmt.Errorf("%s is not on loopback", address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func refuseAsAzure(w http.ResponseWriter, status int, code string) {
	w.Header().Set(azureCodeHeader, code)
	refuse(w, status, code)
}

func (m *azureMock) serve(w http.ResponseWriter, r *http.Request, body []byte) {
	name, key, _ := strings.Cut(r.URL.Path[1:], "/")
	content, found := m.objects[key]
	sum, login := md5.Sum(body), r.Header.Get("Authorization")
	w.Header().Set("X-Ms-Request-Id", "1")
	switch {
	case r.URL.Query().Get("sig") != mockSecret && login != "Bearer "+mockToken &&
		!strings.HasPrefix(login, "SharedKey "+mockAccount+":"):
		refuseAsAzure(w, http.StatusForbidden, "AuthenticationFailed")
	case name != mockBucket:
		refuseAsAzure(w, http.StatusNotFound, "ContainerNotFound")
	case r.URL.Query().Get("comp") == "list":
		m.list(w, r)
	case r.Method == http.MethodGet && m.directories[key]:
		maps.Copy(w.Header(), http.Header{"X-Ms-Blob-Type": {"BlockBlob"}, "X-Ms-Resource-Type": {"directory"}})
	case r.Method != http.MethodPut && !found:
		refuseAsAzure(w, http.StatusNotFound, "BlobNotFound")
	case r.Method == http.MethodDelete:
		delete(m.objects, key)
		w.WriteHeader(http.StatusAccepted)
	case r.Method == http.MethodGet:
		var first int
		if n, _ := fmt.Sscanf(r.Header.Get("X-Ms-Range"), "bytes=%d-", &first); n == 1 && first >= len(content) {
			refuseAsAzure(w, http.StatusRequestedRangeNotSatisfiable, "InvalidRange")
			return
		}
		r.Header.Set("Range", r.Header.Get("X-Ms-Range"))
		w.Header().Set("X-Ms-Blob-Type", "BlockBlob")
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
	case found && r.Header.Get("If-None-Match") == "*":
		refuseAsAzure(w, http.StatusConflict, "BlobAlreadyExists")
	case r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]):
		refuseAsAzure(w, http.StatusBadRequest, "Md5Mismatch")
	default:
		m.objects[key] = body
		for dir := path.Dir(key); dir != "." && m.directories != nil; dir = path.Dir(dir) {
			m.directories[dir] = true
		}
		w.Header().Set("ETag", `"0x1"`)
		w.WriteHeader(http.StatusCreated)
	}
}

// list answers with the entries of mockPage names, so a page may be empty.
func (m *azureMock) list(w http.ResponseWriter, r *http.Request) {
	query, next := r.URL.Query(), ""
	keys := slices.AppendSeq(slices.Collect(maps.Keys(m.objects)), maps.Keys(m.directories))
	keys = slices.DeleteFunc(keys, func(key string) bool { return key < query.Get("marker") })
	if slices.Sort(keys); len(keys) > mockPage {
		keys, next = keys[:mockPage], keys[mockPage]
	}
	_, _ = io.WriteString(w, "\ufeff<?xml version=\"1.0\" encoding=\"utf-8\"?><EnumerationResults><Blobs>")
	for _, key := range keys {
		rest, below := strings.CutPrefix(key, query.Get("prefix"))
		folder, _, deeper := strings.Cut(rest, "/")
		element, properties := "Blob", fmt.Sprintf("<Content-Length>%d</Content-Length>", len(m.objects[key]))
		if query.Has("delimiter") && (deeper || m.directories[key]) {
			element, key = "BlobPrefix", query.Get("prefix")+folder+"/"
		}
		if m.directories[strings.TrimSuffix(key, "/")] {
			properties += "<ResourceType>directory</ResourceType>"
		}
		if below {
			fmt.Fprintf(w, "<%s><Name>%s</Name><Properties>%s</Properties></%[1]s>", element, html.EscapeString(key), properties)
		}
	}
	fmt.Fprintf(w, "</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", next)
}

// onAzure runs a test in virtual time.
func onAzure(t *testing.T, test func(*testing.T, *azureMock, Bucket)) {
	t.Helper()
	inVirtualTime(t, func(t *testing.T, m *mock) {
		a := m.asAzure(true)
		test(t, a, m.open(t, a.options()))
	})
}
