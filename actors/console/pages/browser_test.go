package pages_test

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"
)

// browser is somebody who looks.
type browser struct {
	t    *testing.T
	base string
	*http.Client
}

func browse(t *testing.T, base string) *browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &browser{t: t, base: base, Client: &http.Client{Jar: jar, Timeout: requestTimeout}}
}

// as logs somebody in.
func (b *browser) as(user, password string) *browser {
	b.t.Helper()
	if status, text := b.post("/login", "user", user, "password", password); status != http.StatusOK {
		b.t.Fatalf("log in as %s: got %d %s", user, status, text)
	}
	return b
}

func (b *browser) get(path string) (status int, text string) {
	b.t.Helper()
	return b.send(b.request(http.MethodGet, path, ""))
}

// post sends a form as the page with it does.
func (b *browser) post(path string, fields ...string) (status int, text string) {
	b.t.Helper()
	return b.send(b.request(http.MethodPost, path, formOf(fields...).Encode()))
}

func formOf(fields ...string) url.Values {
	form := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		form.Set(fields[i], fields[i+1])
	}
	return form
}

func (b *browser) request(method, path, body string) *http.Request {
	b.t.Helper()
	request, err := http.NewRequestWithContext(b.t.Context(), method, b.base+path, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	request.Header.Set("Accept", "text/html")
	if method == http.MethodPost {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	return request
}

func (b *browser) send(request *http.Request) (status int, text string) {
	b.t.Helper()
	response, err := b.Do(request)
	if err != nil {
		b.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return response.StatusCode, string(body)
}
