package kerberos

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/kerberosclient"
)

// cacheOf returns options with a ticket cache that has the ticket for the node already, so no KDC is asked.
func cacheOf(t *testing.T, user string, lifetime time.Duration) kerberosclient.Options {
	file, dir := []byte{5, 4, 0, 0}, t.TempDir()
	numbers := func(all ...int) {
		for _, n := range all {
			file = binary.BigEndian.AppendUint32(file, uint32(n))
		}
	}
	texts := func(all ...string) {
		for _, text := range all {
			numbers(len(text))
			file = append(file, text...)
		}
	}
	principal := func(name string) {
		numbers(1, strings.Count(name, "/")+1)
		texts(strings.Split(realm+"/"+name, "/")...)
	}
	principal(user)
	a, now := newAttempt(user, aesTypes[0], false), int(time.Now().Unix())
	for _, a.service = range []string{"krbtgt/" + realm, service} {
		principal(user)
		principal(a.service)
		file = append(file, 0, byte(a.ticket.Key.KeyType))
		texts(string(a.ticket.Key.KeyValue))
		numbers(now-60, now-60, now+int(lifetime.Seconds()), 0)
		file = append(file, 0)
		numbers(0, 0, 0)
		texts(string(must(new(a.sealedTicket()).Marshal())), "")
	}
	conf := "[libdefaults]\ndns_lookup_kdc = false\n[realms]\n" + realm + " = {\nkdc = 127.0.0.1:0\n}\n"
	return kerberosclient.Options{
		Cache:  "FILE:" + write(t, filepath.Join(dir, "cache"), file),
		Config: filepath.Join(dir, "missing") + ":" + write(t, filepath.Join(dir, "krb5.conf"), []byte(conf)),
	}
}

func TestAClientNamesWhatItLacks(t *testing.T) {
	keys := settingsWithKeytab(t, "ann", "bob").Keytab
	for want, change := range map[string]func(*kerberosclient.Options){
		"has to be a file":          func(o *kerberosclient.Options) { o.Cache = "KEYRING:persistent:1" },
		"is no ticket cache":        func(o *kerberosclient.Options) { o.Cache = keys },
		"have expired":              func(o *kerberosclient.Options) { *o = cacheOf(t, "ann", -time.Second) },
		"and not of bob":            func(o *kerberosclient.Options) { o.Principal = "bob" },
		"name one principal":        func(o *kerberosclient.Options) { o.Keytab = keys },
		"has no AES key of ann@FAR": func(o *kerberosclient.Options) { o.Keytab, o.Principal = keys, "ann@FAR" },
	} {
		options := cacheOf(t, "ann", time.Hour)
		change(&options)
		if _, err := newInitiator(options); !errors.Is(err, kerberosclient.ErrNoTicket) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestAClientRefusesAForgedOfferWithoutNamingTheChecksum(t *testing.T) {
	session, _, err := must(newInitiator(cacheOf(t, "ann", time.Hour))).Authenticate(t.Context(), "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	done, _, err := session.Challenge([]byte{5, 4, 1, 0xff, 0, 12, 16: noSecurityLayer, 31: 0})
	if done || err == nil || strings.Contains(err.Error(), "Computed") {
		t.Errorf("got %t, %v", done, err)
	}
}

func TestANodeKeepsPrincipalsFromTheNamesOfOthers(t *testing.T) {
	for _, sharesNames := range []bool{false, true} {
		const key = "the-key-of-the-admin-api"
		settings := settingsWithKeytab(t, service)
		settings.ShareNames = sharesNames
		node := testcluster.Start(t, 1, func(n *testcluster.Node) {
			n.UseLoopback()
			c := &n.Config
			c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics, n.Timeout = "", "", "127.0.0.1:0", 5*time.Minute
			c.Listeners = []config.Listener{{Name: "in", Bind: "127.0.0.1:0", SASL: []string{config.GSSAPI}}}
			c.Kerberos, c.Access.FirstUser, c.Admin.APIKey = settings, "admin:hush", key
		}).Nodes[0].Running()
		for user, isTaken := range map[string]bool{"ann": false, "admin": true, "ANONYMOUS": true} {
			client := must(kgo.NewClient(kgo.SeedBrokers(node.Addr()), kgo.SASL(must(newInitiator(cacheOf(t, user, time.Hour))))))
			err := client.Ping(t.Context())
			client.Close()
			if wanted := isTaken && !sharesNames; errors.Is(err, kerr.SaslAuthenticationFailed) != wanted || !wanted && err != nil {
				t.Errorf("%s with share_names = %t: got %v", user, sharesNames, err)
			}
		}
		get := func(path, key string) string {
			request := must(http.NewRequest(http.MethodGet, "http://"+node.AdminAddr()+path, http.NoBody))
			request.Header.Set(admin.APIKeyHeader, key)
			response := must(new(http.Transport{DisableKeepAlives: true}).RoundTrip(request))
			defer response.Body.Close()
			return fmt.Sprint(response.StatusCode, " ", string(must(io.ReadAll(response.Body))))
		}
		if got := get("/admin/status", ""); !strings.HasPrefix(got, "401") {
			t.Errorf("the admin API answers a stranger with %s", got)
		}
		if got := get("/metrics", key); !strings.Contains(got, `mechanism="GSSAPI"`) {
			t.Errorf("the metrics count no login with GSSAPI: %.100s", got)
		}
	}
}
