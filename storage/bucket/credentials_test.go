package bucket

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// withoutKeys hides the keys and roles of the machine, and returns options that have none either.
func withoutKeys(t *testing.T, m *mock) Options {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("HOME", t.TempDir())
	options := m.options()
	options.AccessKey, options.SecretKey = "", ""
	return options
}

func writeCredentials(t *testing.T, text string) {
	must(t, os.MkdirAll(filepath.Dir(credentialsFile()), 0o700))
	must(t, os.WriteFile(credentialsFile(), []byte(text), 0o600))
}

func (m *mock) forbidRequests(t *testing.T) {
	m.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		t.Errorf("%s %s was sent", r.Method, r.URL)
		return false
	})
}

func TestBrokenCredentialsAreReportedAndNothingIsSent(t *testing.T) {
	for _, c := range []struct{ file, variable, want string }{
		{file: "[default]\naws_secret_access_key " + mockSecret, want: "delimiter not found"},
		{file: "[default]\naws_access_key_id = a", want: "partial"},
		{file: "[default]\n", want: "no keys"},
		{file: "[other]\n", want: "does not exist"},
		{file: "[default]\n", variable: "AWS_PROFILE", want: "profile absent"},
		{variable: "AWS_SHARED_CREDENTIALS_FILE", want: "credentials file absent"},
		{variable: "AWS_ACCESS_KEY_ID", want: "only one is set"},
	} {
		m := newMock(t)
		b := open(t, withoutKeys(t, m))
		m.forbidRequests(t)
		if c.file != "" {
			writeCredentials(t, c.file)
		}
		if c.variable != "" {
			t.Setenv(c.variable, "absent")
		}
		_, err := b.List(t.Context(), "")
		says(t, err, c.want)
		says(t, b.Put(t.Context(), "a", BodyOf(nil)), c.want)
	}
}

func TestRequestsAreAnonymousOnlyWhileThereNeverWereKeys(t *testing.T) {
	m := newMock(t)
	b := open(t, withoutKeys(t, m))
	says(t, b.Remove(t.Context(), "a"), "HTTP 403")
	writeCredentials(t, "\ufeff[default]\r\naws_access_key_id = "+mockKey+" \r\naws_secret_access_key=x\r\n")
	must(t, b.Remove(t.Context(), "a"))
	must(t, os.Remove(credentialsFile()))
	m.forbidRequests(t)
	says(t, b.Remove(t.Context(), "a"), "credentials file")
}

func TestARoleThatFailsIsReportedAndAskedAgain(t *testing.T) {
	var failures atomic.Int32
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close") // An idle socket would keep virtual time from advancing.
		if failures.Add(-1) >= 0 {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		fmt.Fprintf(w, `{"AccessKeyId": %q, "SecretAccessKey": "x"}`, mockKey)
	}))
	defer role.Close()
	inVirtualTime(t, func(t *testing.T, m *mock) {
		options := withoutKeys(t, m)
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL) // in place of the metadata service
		options.Role = true
		b := m.open(t, options)
		failures.Store(1000)
		m.forbidRequests(t)
		says(t, b.Remove(t.Context(), "a"), "role", "429")
		failures.Store(2)
		m.intercept(nil)
		writeCredentials(t, "[other]\n")
		must(t, b.Remove(t.Context(), "a"))
	})
}

// EKS gives a pod its role through environment variables and a token file, which it replaces now and then.
func TestTheRoleOfAServiceAccountIsAssumedWithItsCurrentToken(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet { // the agent of Pod Identity
			fmt.Fprintf(w, `{"AccessKeyId": %q, "SecretAccessKey": "x"}`, r.Header.Get("Authorization"))
			return
		}
		fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
			<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s</AccessKeyId>
			<SecretAccessKey>x</SecretAccessKey></Credentials></AssumeRoleWithWebIdentityResult>
			</AssumeRoleWithWebIdentityResponse>`, r.FormValue("WebIdentityToken"))
	}))
	defer service.Close()
	for _, variable := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		withoutKeys(t, newMock(t))
		file := filepath.Join(t.TempDir(), "token")
		t.Setenv(variable, file)
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", service.URL)
		chain := providerChain{role: &credentials.IAM{Client: service.Client(), Endpoint: service.URL}}
		for _, token := range []string{"first", "second"} {
			must(t, os.WriteFile(file, []byte(token), 0o600))
			if keys, err := chain.Retrieve(); err != nil || keys.AccessKeyID != token {
				t.Errorf("%s: got the key %q and %v, want that of the token %s", variable, keys.AccessKeyID, err, token)
			}
		}
	}
}
