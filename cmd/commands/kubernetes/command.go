package kubernetes

import (
	"io"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
)

// Command is chronik-server kubernetes.
type Command struct {
	Account string `name:"service-account" placeholder:"DIR" default:"/var/run/secrets/kubernetes.io/serviceaccount" help:"Directory with the files token and ca.crt for the Kubernetes API (default: where Kubernetes mounts them)."`

	Zone  zoneCommand  `cmd:"" help:"Write the zone of this pod to a file, for kubernetes.zone_file."`
	Scale scaleCommand `cmd:"" help:"Announce, or drain and remove, nodes before their StatefulSet is scaled."`
}

// Pod is the environment of a command.
type Pod struct {
	Environ  []string
	Account  string // see Command
	Out      io.Writer
	Settings func() (config.Config, error) // loads the configuration of the nodes
}

func (p Pod) variable(name string) string {
	for _, pair := range p.Environ {
		if value, is := strings.CutPrefix(pair, name+"="); is {
			return value
		}
	}
	return ""
}
