package bucket

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/azurite"
)

// everyError returns the errors of a call of each method.
func everyError(t *testing.T, b Bucket) []error {
	ctx := t.Context()
	_, readErr := b.Read(ctx, "a", 100)
	_, listErr := b.List(ctx, "a")
	_, foldersErr := b.Folders(ctx, "a")
	return []error{
		readErr, listErr, foldersErr, b.ReadAt(ctx, "a", make([]byte, 1), 0), b.Remove(ctx, "a"),
		b.Put(ctx, "a", BodyOf([]byte("data"))),
	}
}

func TestRefusalsOfAzureAreExplained(t *testing.T) {
	for _, c := range []struct {
		status     int
		code, want string
		transient  bool
	}{
		{403, "AuthenticationFailed", "wrong key", false},
		{403, "AuthorizationPermissionMismatch", "access denied", false},
		{404, "ContainerNotFound", "no such container", false},
		{404, "ResourceNotFound", "the service refuses", false},
		{409, "BlobArchived", "archive class", false},
		{409, "BlobBeingRehydrated", "archive class", false},
		{412, "LeaseIdMissing", "so says the mock of (secret)", false},
		{503, "ServerBusy", "throttled", true},
		{500, "OperationTimedOut", "the service is failing", true},
	} {
		onAzure(t, func(t *testing.T, m *azureMock, b Bucket) {
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool { refuseAsAzure(w, c.status, c.code); return true })
			began := time.Now()
			for _, err := range everyError(t, b) {
				says(t, err, "azblob://account/logs/a prefix", c.want, c.code)
				if errors.Is(err, ErrMissing) || errors.Is(err, ErrExists) || errors.Is(err, ErrArchived) != (c.status == 409) {
					t.Errorf("%s is taken for another fact: %v", c.code, err)
				}
			}
			equal(t, time.Since(began), nil, map[bool]string{false: "0s", true: "1m0s"}[c.transient])
		})
	}
}

func TestOnlyTheAnswersOfAzureCount(t *testing.T) {
	more := []foreignAnswer{{201, ""}, {202, ""}, {302, ""}, {412, ""}, {416, ""}, {404, "<Error><Code>NoSuchKey</Code></Error>"}}
	for _, answer := range append(more, foreignAnswers...) {
		onAzure(t, func(t *testing.T, m *azureMock, b Bucket) {
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool { answer.send(w); return true })
			for _, err := range everyError(t, b) {
				says(t, err, errForeign(answer.status).Error())
			}
		})
	}
}

func TestCallsToAzureSucceedThoughMostRequestsFail(t *testing.T) {
	onAzure(t, func(t *testing.T, m *azureMock, b Bucket) {
		var requests atomic.Int32
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			switch requests.Add(1) % 4 {
			case 1:
				refuseAsAzure(w, http.StatusServiceUnavailable, "ServerBusy")
			case 2:
				http.NotFound(w, r)
			case 3:
				m.mock.serve(httptest.NewRecorder(), r)
				panic(http.ErrAbortHandler)
			default:
				return false
			}
			return true
		})
		useEveryCall(t, b, 3*mockPage)
	})
}

func TestASilentAzureTimesOutWithoutShowingTheToken(t *testing.T) {
	onAzure(t, func(t *testing.T, m *azureMock, b Bucket) {
		m.intercept(func(http.ResponseWriter, *http.Request) bool { time.Sleep(stallTime + time.Second); return true })
		for _, err := range everyError(t, b) {
			says(t, err, "timed out")
		}
	})
}

func TestADirectoryIsNoObject(t *testing.T) {
	onAzure(t, func(t *testing.T, _ *azureMock, b Bucket) {
		must(t, b.Put(t.Context(), "a/b", BodyOf(nil)))
		_, err := b.Read(t.Context(), "a", 1)
		says(t, err, ErrMissing.Error())
	})
}

func TestPagesOfAzureAreChecked(t *testing.T) {
	for page, want := range map[string]string{
		`<Blobs><Blob><Name Encoded="true">a%20prefix/%EF%BF%BF</Name></Blob></Blobs>`: "",
		`<Blobs><Blob><Name>another/a</Name></Blob></Blobs>`:                           "not in that folder",
		`<NextMarker>same</NextMarker>`:                                                "repeats a page",
		`<Blobs>`:                                                                      "does not come from",
	} {
		onAzure(t, func(t *testing.T, m *azureMock, b Bucket) {
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
				_, _ = io.WriteString(w, "<EnumerationResults>"+page+"</EnumerationResults>") // The client notices.
				return true
			})
			if objects, err := b.List(t.Context(), ""); want == "" {
				equal(t, objects, err, "[{\uffff 0}]")
			} else {
				says(t, err, want)
			}
		})
	}
}

func TestTheAccountNamesTheDefaultEndpoint(t *testing.T) {
	b := open(t, Options{URL: "azblob://account/logs/a", SecretKey: "a2V5", Dial: dialLoopback})
	equal(t, b.(checked).store.(*azure).blobURL("b c"), nil, "https://account.blob.core.windows.net/logs/a/b%20c")
}

func optionsOf(server *azurite.Server) Options {
	return Options{
		URL: "azblob://" + azurite.Account + "/" + azurite.Container + "/a prefix", Endpoint: server.Endpoint(),
		SecretKey: server.Key, Dial: dialLoopback,
	}
}

func TestAzuriteRefusesAsTheMockDoes(t *testing.T) {
	if !azurite.Wanted() {
		t.Skip("make azure installs Azurite")
	}
	server := azurite.Start(t)
	withKey := optionsOf(server)
	withSAS, wrongKey, noContainer := withKey, withKey, withKey
	withSAS.SecretKey, withSAS.SASToken, wrongKey.SecretKey = "", "?"+server.SAS, "a2V5"
	wrongSAS := withSAS
	wrongSAS.SASToken = mockSAS + "&ss=b&srt=co&se=2100-01-01T00:00:00Z"
	noContainer.URL = strings.Replace(withKey.URL, azurite.Container, "missing", 1)
	useEveryCall(t, open(t, withSAS), 3)
	for options, want := range map[*Options]string{&wrongKey: "wrong", &wrongSAS: "wrong", &noContainer: "no such container"} {
		for _, err := range everyError(t, open(t, *options)) {
			says(t, err, want)
		}
	}
	must(t, server.Put("/a%20prefix/a/1/x?comp=tier", http.Header{"X-Ms-Access-Tier": {"Archive"}}))
	b := open(t, withKey)
	if err := b.ReadAt(t.Context(), "a/1/x", make([]byte, 1), 0); !errors.Is(err, ErrArchived) {
		t.Errorf("got %v, want ErrArchived", err)
	}
	objects, err := b.List(t.Context(), "a/1")
	equal(t, objects, err, "[{a/1/x 4}]")
}
