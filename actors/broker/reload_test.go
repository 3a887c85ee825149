package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// reloadable starts a node, and returns a function that changes its configuration further and reloads it.
func reloadable(t *testing.T, network *memnet.Network, first func(*config.Config)) func(func(*config.Config)) Reloaded {
	var reloader *Reloader
	var settings config.Config
	running := embedded(t, memoryDisk(), network, "here", func(o *Options) {
		first(&o.Config)
		settings, o.OnOpen = o.Config, func(r *Reloader) { reloader = r }
	})
	t.Cleanup(func() { stopNode(t, running) })
	return func(change func(*config.Config)) Reloaded {
		settings.Listeners = slices.Clone(settings.Listeners)
		change(&settings)
		return reloader.Reload(bounded(t), &settings)
	}
}

func expectReloaded(t *testing.T, got Reloaded, want string) {
	t.Helper()
	if text := fmt.Sprint(got.Applied, got.NeedsRestart, got.Certificates, len(got.Errors)); text != want {
		t.Errorf("got %s with %v, want %s", text, got.Errors, want)
	}
}

func TestAReloadRotatesSecretsAndNamesWhatNeedsARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		reload := reloadable(t, network, func(c *config.Config) {
			c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics, c.Admin.APIKey = "", "", "127.0.0.1:80", "the-first-key-of-all"
			c.Listeners = []config.Listener{{Name: "in", Bind: "here:9094", SASL: []string{config.Plain}, Users: "ann:old,bob:same"}}
		})
		logsIn := func(user, password string) bool {
			client, err := kgo.NewClient(kgo.SeedBrokers("here:9094"), kgo.Dialer(network.DialContext),
				kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			return client.Ping(bounded(t)) == nil
		}
		opens := func(key string) bool {
			request, _ := http.NewRequest(http.MethodGet, "http://127.0.0.1/admin/status", http.NoBody)
			request.Header.Set(admin.APIKeyHeader, key)
			response, err := (&http.Transport{DialContext: network.DialContext, DisableKeepAlives: true}).RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			return response.StatusCode == http.StatusOK
		}
		if !logsIn("ann", "old") || !opens("the-first-key-of-all") {
			t.Fatal("the first secrets are refused")
		}
		expectReloaded(t, reload(func(*config.Config) {}), "[] [] [] 0")
		expectReloaded(t, reload(func(c *config.Config) {
			c.Admin.APIKey, c.Listeners[0].Users, c.Rack = "the-second-key-of-all", "ann:new,bob:same", "moved"
		}), "[admin.api_key listeners.in.users] [rack] [] 0")
		expectReloaded(t, reload(func(*config.Config) {}), "[] [rack] [] 0")
		expectReloaded(t, reload(func(c *config.Config) {
			c.Admin.APIKey, c.Listeners[0].Users, c.Rack = "", "ann:new", ""
		}), "[] [admin.api_key listeners] [] 0")
		if logsIn("ann", "old") || !logsIn("ann", "new") || !logsIn("bob", "same") {
			t.Error("the passwords are not those of the last change that was applied")
		}
		if opens("the-first-key-of-all") || !opens("the-second-key-of-all") {
			t.Error("the API key is not that of the last change that was applied")
		}
	})
}

func TestAReloadOpensARenewedKeyStoreWithItsNewPassword(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, dir, old, next := memnet.New(), t.TempDir(), authority.New(t, "Old"), authority.New(t, "Next")
		write := func(ca *authority.Authority, password string) string {
			pair := ca.Issue(authority.Wish{Hosts: []string{"here"}})
			return authority.File(t, dir, "keys", pair.KeyStore(t, authority.StoreFormats[0], password, password))
		}
		reload := reloadable(t, network, func(c *config.Config) {
			files := config.ListenerTLS{Cert: write(old, "hush-old"), Password: "hush-old"}
			c.Listeners = []config.Listener{{Name: "out", Bind: "here:9094", TLS: files}}
		})
		expectSigner := func(ca *authority.Authority) {
			t.Helper()
			socket, err := network.DialContext(bounded(t), "tcp", "here:9094")
			if err != nil {
				t.Fatal(err)
			}
			defer socket.Close()
			if err := tls.Client(socket, &tls.Config{RootCAs: ca.Pool(), ServerName: "here"}).Handshake(); err != nil {
				t.Error(err)
			}
		}
		withPassword := func(password string) Reloaded {
			return reload(func(c *config.Config) { c.Listeners[0].TLS.Password = password })
		}
		expectReloaded(t, withPassword("hush-wrong"), "[listeners.out.tls] [] [] 1")
		write(next, "hush-new")
		expectReloaded(t, withPassword("hush-old"), "[listeners.out.tls] [] [] 1")
		expectSigner(old)
		expectReloaded(t, withPassword("hush-new"), "[listeners.out.tls] [] [out] 0")
		expectSigner(next)
	})
}

func TestANodeIsOpenWithoutAQuorumButNotWithoutItsPorts(t *testing.T) {
	for _, taken := range []string{"", "node1:9092", "node1:5001", "127.0.0.1:10001", "127.0.0.1:8081"} {
		synctest.Test(t, func(t *testing.T) {
			network, opened := memnet.New(), 0
			if taken != "" {
				socket, err := network.Listen(t.Context(), "tcp", taken)
				if err != nil {
					t.Fatal(err)
				}
				defer socket.Close()
			}
			o := optionsFor(memoryDisk(), network, "node1")
			o.Config.Bind.Metrics, o.Config.Registry.Bind = "127.0.0.1:10001", "127.0.0.1:8081"
			for id := int32(1); id <= 3; id++ {
				host := fmt.Sprint("node", id)
				o.Config.Peers = append(o.Config.Peers, config.Peer{ID: id, Kafka: host + ":9092", Raft: host + ":5001"})
			}
			o.OnOpen = func(*Reloader) { opened++ }
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			_, err := Start(ctx, o)
			if taken == "" && (opened != 1 || !errors.Is(err, context.DeadlineExceeded)) {
				t.Errorf("got %v and %d calls of OnOpen, want one, and a wait for the quorum", err, opened)
			}
			if taken != "" && (opened != 0 || !strings.Contains(fmt.Sprint(err), taken)) {
				t.Errorf("%s is taken: got %v and %d calls of OnOpen", taken, err, opened)
			}
		})
	}
}
