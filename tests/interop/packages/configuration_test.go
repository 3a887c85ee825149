package packages

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

const packaging = "../../../packaging"

// read returns a file below packaging.
func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(packaging, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func load(t *testing.T, text string) config.Config {
	t.Helper()
	settings, notes, err := config.Load(config.Source{Path: "chronik.toml", Text: []byte(text)})
	if err != nil || len(notes) > 0 {
		t.Fatalf("got %v, %q for\n%s", err, notes, text)
	}
	return settings
}

// The configuration that a package installs keeps data where the unit allows it, and unknown clients out.
func TestAnInstalledNodeServesItsOwnMachineOnly(t *testing.T) {
	settings := load(t, read(t, "linux/chronik.toml"))
	if want := "/var/lib/chronik"; settings.DataDir != want {
		t.Errorf("got data in %s, want %s", settings.DataDir, want)
	}
	if want := "127.0.0.1:9092"; settings.Bind.Kafka != want || !settings.IsLocalByDefault() {
		t.Errorf("got %s for clients, want %s", settings.Bind.Kafka, want)
	}
}

func TestAnInstalledNodeHasTheAccessDefaultsOfTheProgram(t *testing.T) {
	got, want := load(t, read(t, "linux/chronik.toml")), load(t, "")
	if !reflect.DeepEqual(got.Admin, want.Admin) || !reflect.DeepEqual(got.Access, want.Access) {
		t.Errorf("got %+v and %+v, want %+v and %+v", got.Admin, got.Access, want.Admin, want.Access)
	}
}

// example is a line of the configuration that waits for its # to be taken away.
var example = regexp.MustCompile(`(?m)^# ([a-z_]+ = .*|\[\[.*)$`)

// What the comments of the configuration show can be used as it stands, and defaults are the real ones.
func TestExamplesInTheConfigurationHold(t *testing.T) {
	text := read(t, "linux/chronik.toml")
	if count := len(example.FindAllString(text, -1)); count < 15 {
		t.Fatalf("got %d examples, want more", count)
	}
	shipped := load(t, text)
	cluster := load(t, strings.NewReplacer( // what the comments tell people to do for a cluster
		`peer_secret = ""`, `peer_secret = "`+strings.Repeat("5ec2e7", 4)+`"`,
	).Replace(example.ReplaceAllString(text, "$1")))
	if len(cluster.Peers) != 3 || cluster.Rack == "" || cluster.Advertise.Kafka == shipped.Advertise.Kafka {
		t.Errorf("got %d peers, rack %q, advertised %s: examples were overlooked", len(cluster.Peers), cluster.Rack,
			cluster.Advertise.Kafka)
	}
	for _, one := range []struct {
		key       string
		got, want any
	}{
		{"log_level", cluster.LogLevel, shipped.LogLevel},
		{"bind.metrics", cluster.Bind.Metrics, shipped.Bind.Metrics},
		{"topics", cluster.Topics, shipped.Topics},
		{"log", cluster.Log, shipped.Log},
		{"storage", cluster.Storage, shipped.Storage},
	} {
		if !reflect.DeepEqual(one.got, one.want) {
			t.Errorf("%s: the configuration shows %+v as the default, which is %+v", one.key, one.got, one.want)
		}
	}
}
