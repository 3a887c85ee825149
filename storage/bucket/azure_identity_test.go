package bucket

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const mockAssertion = "eyJ." + mockSecret

// entra is a token server for workload identity and managed identity, beside a storage account with TLS.
type entra struct {
	options           Options
	tokenFile         string
	workload, managed atomic.Int32 // the tokens that were given out
}

func newEntra(t *testing.T) *entra {
	e, m := &entra{tokenFile: filepath.Join(t.TempDir(), "token")}, &mock{objects: map[string][]byte{}}
	m.Server = httptest.NewTLSServer(m)
	t.Cleanup(m.Close)
	e.options = m.asAzure(false).options()
	e.options.SASToken, e.options.CA = "", filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(e.options.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.Certificate().Raw}), 0o600))
	must(t, os.WriteFile(e.tokenFile, []byte(mockAssertion), 0o600))
	server := httptest.NewTLSServer(e)
	t.Cleanup(server.Close)
	for name, value := range map[string]string{
		"AZURE_AUTHORITY_HOST": server.URL, "AZURE_TENANT_ID": "tenant", "AZURE_FEDERATED_TOKEN_FILE": e.tokenFile,
		"AZURE_CLIENT_ID":   "client-" + server.Listener.Addr().String(), // The SDK has one cache for the process.
		"IDENTITY_ENDPOINT": server.URL + "/managed", "IDENTITY_HEADER": "header",
	} {
		t.Setenv(name, value)
	}
	return e
}

func (e *entra) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	isOurs := r.FormValue("client_id") == os.Getenv("AZURE_CLIENT_ID")
	switch {
	case strings.HasSuffix(r.URL.Path, "/openid-configuration"):
		fmt.Fprintf(w, `{"token_endpoint": "%s/token", "authorization_endpoint": "%[1]s/authorize", "issuer": "%[1]s/v2.0"}`,
			"https://"+r.Host+"/tenant")
	case isOurs && r.URL.Path == "/managed" && r.FormValue("resource") == "https://storage.azure.com":
		e.managed.Add(1)
		fmt.Fprintf(w, `{"access_token": %q, "expires_on": "%d"}`, mockToken, time.Now().Add(time.Hour).Unix())
	case isOurs && r.URL.Path == "/tenant/token" && r.FormValue("client_assertion") == mockAssertion &&
		strings.HasPrefix(r.FormValue("scope"), "https://storage.azure.com/.default"):
		e.workload.Add(1)
		fmt.Fprintf(w, `{"access_token": %q, "expires_in": 3600, "token_type": "Bearer"}`, mockToken)
	default:
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"error": "invalid_client", "error_description": "no identity matches %s"}`, r.FormValue("client_assertion"))
	}
}

func (e *entra) tokens() string {
	return fmt.Sprint(e.workload.Load(), " workload, ", e.managed.Load(), " managed")
}

func TestTheFirstCredentialsOfAzureApply(t *testing.T) {
	for _, c := range []struct {
		key, want      string
		workload, role bool
	}{
		{workload: true, want: "1 workload, 0 managed"},
		{workload: true, role: true, want: "1 workload, 0 managed"},
		{role: true, want: "0 workload, 1 managed"},
		{key: "a2V5", workload: true, want: "0 workload, 0 managed"},
	} {
		e := newEntra(t)
		if e.options.SecretKey, e.options.Role = c.key, c.role; !c.workload {
			t.Setenv("AZURE_FEDERATED_TOKEN_FILE", "")
		}
		useEveryCall(t, open(t, e.options), 2)
		equal(t, e.tokens(), nil, c.want)
	}
}

func TestAFailingWorkloadIdentityIsNamedAndNotReplaced(t *testing.T) {
	for want, spoil := range map[string]func(file string) error{
		"HTTP 401 no identity matches (secret)": func(file string) error {
			return os.WriteFile(file, []byte(mockAssertion+"-of-another"), 0o600)
		},
		"no such file": os.Remove,
	} {
		e := newEntra(t)
		e.options.Role = true
		must(t, spoil(e.tokenFile))
		a := open(t, e.options).(checked).store.(*azure)
		// The client makes one attempt, where the bucket would go on for ten seconds.
		says(t, a.explain(a.client.Delete(t.Context(), a.blobURL("a"))), "get the token of the workload identity", want)
		equal(t, e.tokens(), nil, "0 workload, 0 managed")
	}
}

func TestWrongCredentialsOfAzureAreRefusedAtOnce(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"there are no credentials":  func(*Options) { t.Setenv("AZURE_FEDERATED_TOKEN_FILE", "") },
		"needs AZURE_CLIENT_ID":     func(*Options) { t.Setenv("AZURE_CLIENT_ID", "") },
		"only to a remote.endpoint": func(o *Options) { o.Endpoint = "http://127.0.0.1:1" },
		"has more than a scheme":    func(o *Options) { o.Endpoint += "/" + mockBucket },
		"which is in Base64":        func(o *Options) { o.SecretKey = mockSecret },
		"remote.sas_token is not":   func(o *Options) { o.SASToken = "https://account.example/logs?" + mockSAS },
		"https:// or on loopback":   func(o *Options) { o.SASToken, o.Endpoint = mockSAS, "http://a.test" },
	} {
		e := newEntra(t)
		change(&e.options)
		_, err := Open(e.options)
		says(t, err, want)
	}
}
