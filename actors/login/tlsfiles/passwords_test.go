package tlsfiles

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestEveryEndpointGetsItsPasswordsAndNoneIsShown(t *testing.T) {
	for prefix, endpoint := range map[string]func(*config.Config) Endpoint{
		"CHRONIK_ADMIN_TLS_": Admin, "CHRONIK_REGISTRY_TLS_": Registry, "CHRONIK_PEER_TLS_": Peers,
		"CHRONIK_LISTENERS_A_TLS_": func(c *config.Config) Endpoint { return Listener(&c.Listeners[0]) },
	} {
		environ := []string{
			"CHRONIK_LISTENERS_A_BIND=:9094",
			prefix + `PASSWORD="hush" 1`, prefix + "KEY_PASSWORD='hush2\r", prefix + `CA_PASSWORD="hush3"`,
		}
		if _, _, err := config.Load(config.Source{Environ: environ}); err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v for passwords without a certificate", prefix, err)
		}
		environ = append(environ, prefix+"CERT=a", prefix+"KEY=a", prefix+"CA=b", prefix+"CLIENTS=required")
		c, _, err := config.Load(config.Source{Environ: environ})
		if err != nil {
			t.Fatal(err)
		}
		files := endpoint(&c).Files
		if got := fmt.Sprintln(files.Password, files.KeyPassword, files.CAPassword); got != `"hush" 1 'hush2 "hush3"`+"\n" {
			t.Errorf("%s: got %s", prefix, got)
		}
		if strings.Contains(fmt.Sprint(c.Values()), "hush") {
			t.Errorf("%s: the values show a password", prefix)
		}
	}
}
