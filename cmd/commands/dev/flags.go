package dev

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/chaos/localcluster"
)

// Flags describe a throw-away cluster.
type Flags struct {
	Nodes    int      `name:"nodes" default:"3" placeholder:"N" help:"Number of nodes, 1 to 9 (default 3)."`
	Registry bool     `name:"registry" help:"Run the schema registry."`
	Set      []string `name:"set" sep:"none" placeholder:"NAME=VALUE" help:"A setting for all nodes, such as topics.partitions=6. May be repeated."`
}

const maxNodes = 9

// ownSettings are the beginnings of the settings that keep the cluster on loopback, in its own directory and
// within reach of the command.
var ownSettings = []string{
	"enabled", "node_id", "data_dir", "storage.wal_dir", "join", "bind.", "advertise.", "registry.bind",
	"admin.faults", "admin.api_key", "admin.tls.", "kubernetes.",
}

// Environment returns the settings as variables. Its errors are misuse.
func (f *Flags) Environment() (environ []string, err error) {
	if f.Nodes < 1 || f.Nodes > maxNodes {
		return nil, ops.Misuse("--nodes is %d, and must be 1 to %d", f.Nodes, maxNodes)
	}
	settings := config.Settings()
	for _, pair := range f.Set {
		name, value, found := strings.Cut(pair, "=")
		name, value = strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)
		at := slices.IndexFunc(settings, func(s config.Setting) bool { return s.Key == name && len(s.Env) > 0 })
		switch {
		case !found:
			return nil, ops.Misuse("--set takes NAME=VALUE, and got %q", pair)
		case at < 0:
			return nil, ops.Misuse("--set: there is no setting %q; docs/reference/settings.md lists them", name)
		case slices.ContainsFunc(ownSettings, func(own string) bool { return strings.HasPrefix(name, own) }):
			return nil, ops.Misuse("--set: a throw-away cluster chooses %s itself; use the command start", name)
		case name == "log_level" && !slices.Contains([]string{"trace", "debug", "info"}, strings.ToLower(value)):
			return nil, ops.Misuse("--set: the command reads the logs, so log_level must be info, debug or trace")
		}
		environ = append(environ, settings[at].Env[0]+"="+value)
	}
	return environ, nil
}

// AddRegistry gives each node a schema registry if the flags ask for one. It returns the URL of the first.
func (f *Flags) AddRegistry(cluster *localcluster.Cluster) (url string, err error) {
	if !f.Registry {
		return "", nil
	}
	for _, n := range slices.Backward(cluster.Nodes) {
		var address string
		if err := cluster.Ports.Take(&address); err != nil {
			return "", err
		}
		n.Env, url = append(n.Env, "CHRONIK_REGISTRY_BIND="+address), "http://"+address
	}
	return url, nil
}
