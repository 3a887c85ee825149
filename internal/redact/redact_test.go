package redact

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"
)

var masked = map[string]string{
	"https://ann:hush@id.example/keys":           "https://xxxxx@id.example/keys",
	"https://hush@id.example:8443":               "https://xxxxx@id.example:8443",
	"https://hush:x-oauth-basic@[::1]/keys":      "https://xxxxx@[::1]/keys",
	"HTTP://id.example/keys?a=hush&b=hush#hush":  "HTTP://id.example/keys?xxxxx",
	"http://id.example?hush":                     "http://id.example?xxxxx",
	"http://id.example/#hush":                    "http://id.example/#xxxxx",
	"s3://hush:hush/hush+@bucket/prefix":         "s3://xxxxx@bucket/prefix",
	"https://ann:hush@hush%zz@id.example/?hush":  "https://xxxxx@id.example/?xxxxx",
	"https://ann:12#hush@id.example/":            "https://xxxxx@xxxxx#xxxxx",
	"https://id.example/?mail=hush@hush&t=hush":  "https://xxxxx@xxxxx?xxxxx",
	`https://ann:hush "hush\@id.example/?a hush`: "https://xxxxx@id.example/?xxxxx",
	"https:/ann:hush@id.example":                 "https:/xxxxx@id.example",
	"https//hush@id.example":                     "https//xxxxx@id.example",
	"://hush@id.example":                         "://xxxxx@id.example",
	"ann:hush@id.example/keys":                   "xxxxx@id.example/keys",
	"ann:hush@broker:9092":                       "xxxxx@broker:9092",
	"hush@id.example/keys?token=hush":            "xxxxx@id.example/keys?xxxxx",
}

func TestSecretsOfAURLAreMaskedInEveryForm(t *testing.T) {
	for address, want := range masked {
		if got := URL(address); got != want || URL(got) != want {
			t.Errorf("%s: got %s and then %s, want %s", address, got, URL(got), want)
		}
		failure := func(address string) error { return &url.Error{Op: "Get", URL: address, Err: io.EOF} }
		if got := Error(failure(address)); got.Error() != failure(want).Error() || !errors.Is(got, io.EOF) {
			t.Errorf("%s: got the error %v", address, got)
		}
		line := func(address string) []byte {
			text, _ := json.Marshal(map[string]string{"error": failure(address).Error(), "user": "ann@example.com"})
			return text
		}
		var log bytes.Buffer
		n, err := Writer(&log).Write(line(address))
		if err != nil || n != len(line(address)) || !bytes.Equal(log.Bytes(), line(want)) {
			t.Errorf("%s: got %d, %v and the line %s", address, n, err, &log)
		}
		const prose = "get %s: status 503 (from %[1]s); ask ann@example.com"
		if got := Text(fmt.Sprintf(prose, address)); got != fmt.Sprintf(prose, want) && !strings.Contains(address, " ") {
			t.Errorf("%s: got the text %s", address, got)
		}
	}
}

func TestOtherTextStaysAsItIs(t *testing.T) {
	for _, text := range []string{
		"", "https://id.example/realms/a", "PLAINTEXT://a:9092,SSL://b:9093", "file:///srv/node@1/keys.json",
		"User:ann@example.com;User:kafka/a@REALM", "User:https://id.example/#ann", "ann@example.com",
		"did you mean log.segment_time?", "did you mean https://id.example/?", "RULE:^CN=(.*?)@a.example$/$1/",
		"go.etcd.io/raft/v3@v3.7.0/raft.go:12", "/readyz?exclude=disk", "see docs/reference/access.md#logins",
	} {
		if URL(text) != text || Text(text) != text {
			t.Errorf("%s: got %s as a value and %s as prose", text, URL(text), Text(text))
		}
	}
}

func TestKnownSecretsAreRemovedWithTheirParts(t *testing.T) {
	var secrets Secrets
	secrets.Add("", "ann:the pass:word", "old-secret new-secret", "a=first-key,Authorization=Basic%20c2Vjb25k")
	secrets.AddURL("https://chronik:p%40ssword@id.example/?format=metrics&key=0123456789")
	got := secrets.Remove("chronik metrics: the pass:word new-secret first-key c2Vjb25k p@ssword 0123456789")
	if want := "chronik metrics:" + strings.Repeat(" (secret)", 6); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzAnyPasswordIsMasked(f *testing.F) {
	for address := range masked {
		f.Add(address)
	}
	f.Fuzz(func(t *testing.T, middle string) {
		line, _ := json.Marshal(fmt.Sprintf("get %q: EOF", "https://ann:hush"+middle+"hush@id.example/?hush"))
		if got := JSON(line); bytes.Contains(got, []byte("hush")) || !json.Valid(got) {
			t.Errorf("got %s", got)
		}
	})
}
