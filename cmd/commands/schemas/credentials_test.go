package schemas

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chronik-go/chronik/actors/registry/registrytest"
)

func TestARegistryGetsOnlyItsOwnCredentials(t *testing.T) {
	var seen atomic.Value
	sh := newShell(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		login := r.Header.Get("Authorization")
		if user, password, ok := r.BasicAuth(); ok {
			login = user + ":" + password
		}
		seen.Store(strings.TrimSuffix(r.URL.Path, "/subjects") + " " + login)
		fmt.Fprint(w, "[]")
	}))
	expand := strings.NewReplacer("HOST", strings.TrimPrefix(sh.url, "http://"), "$", "CHRONIK_REGISTRY_").Replace
	sh.write("secret", "\ufefffiled\r\n")
	sh.write("profiles", expand("use = 'p'\n[profile.p]\nregistry_url = 'http://HOST/p'\nregistry_user = 'pat'\nregistry_password_file = 'secret'"))
	cluster := "CHRONIK_PROFILES=profiles CHRONIK_USER=admin CHRONIK_PASSWORD=cluster "
	for _, c := range []struct{ environ, flags, want string }{
		{"", "", "/p pat:filed"},
		{"", " --registry-url http://HOST/p/", "/p pat:filed"},
		{"", " --registry-url http://HOST/other --user admin", "/other "},
		{"", " --registry-url http://ann:a%2Fb@HOST/other", "/other ann:a/b"},
		{"", " --registry-token-file secret", "/p Bearer filed"},
		{"$PASSWORD=set", "", "/p pat:set"},
		{"$URL=http://HOST/e", "", "/e "},
		{"$URL=http://HOST/e $USER=eve $PASSWORD=set", "", "/e eve:set"},
		{"$URL=http://HOST/e $USER=eve $PASSWORD=set", " --profile p", "/p pat:filed"},
		{"$URL=http://HOST/e $TOKEN=set", "", "/e Bearer set"},
		{"$URL=http://HOST/e $TOKEN=set", " --registry-url http://HOST/other", "/other "},
	} {
		sh.environ = strings.Fields(cluster + expand(c.environ))
		if sh.run(0, "list"+expand(c.flags)); seen.Load() != c.want {
			t.Errorf("%+v: the registry got %q", c, seen.Load())
		}
	}
	sh.environ = strings.Fields(cluster)
	sh.run(2, "list --registry-user other", "CHRONIK_REGISTRY_PASSWORD")
	sh.run(2, "list --registry-user other --registry-token-file secret", "give one of them")
	sh.run(2, "list --registry-ca secret", "https://")
}

func TestErrorsHaveNoSecretsAndRedirectsAreNotFollowed(t *testing.T) {
	sh := newShell(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, password, _ := r.BasicAuth(); r.URL.Path {
		case "/moved/subjects":
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		case "/elsewhere":
			t.Error("the redirect was followed")
		default:
			http.Error(w, password, http.StatusUnauthorized)
		}
	}))
	for address, status := range map[string]int{
		"http://hidden:hidden@%s": 1, "http://hidden:hidden@%s/moved": 1, "http://%s?key=hidden": 2, "hidden:hidden@%s": 2,
	} {
		if got := sh.run(status, "list --registry-url "+fmt.Sprintf(address, strings.TrimPrefix(sh.url, "http://"))); strings.Contains(got, "hidden") {
			t.Errorf("got %q", got)
		}
	}
	sh.run(1, "list", "--registry-user")
}

func TestARegistryBehindAProxyWithItsOwnCA(t *testing.T) {
	proxy := httptest.NewUnstartedServer(http.StripPrefix("/apis/v7", registrytest.Handler()))
	proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	proxy.StartTLS()
	defer proxy.Close()
	sh := newShell(t, http.NotFoundHandler())
	sh.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})))
	line := "add a/b 1.avsc --registry-url " + proxy.URL + "/apis/v7/"
	sh.run(1, line+" --ca ca.pem", "--registry-ca")
	sh.run(0, line+" --registry-ca ca.pem", "version 1 of a/b")
}
