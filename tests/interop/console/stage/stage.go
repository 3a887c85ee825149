package stage

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	testnode "github.com/chronik-go/chronik/tests/harness/node"
)

// Admin and its Password are a user who may do everything, where people log in.
const (
	Admin    = "ann"
	Password = "correct horse"
)

// Options say what to start.
type Options struct {
	Logins   bool   // people log in, and may do what ACLs allow
	Issuer   string // is the URL of an OpenID provider for single sign-on, or empty
	Registry bool   // turns the schema registry on
	Log      zerolog.Logger
}

// Stage is a running cluster.
type Stage struct {
	*testcluster.Cluster
	options Options
	source  *testcluster.Node // of the mirror, if there is one
}

const count = 3

// Start returns when all nodes serve.
func Start(options Options) (*Stage, error) {
	cluster := testcluster.New(count, options.Configure, func(n *testcluster.Node) {
		n.Log, n.Network, n.Timeout = options.Log, network{n.Cluster.Network}, testnode.Deadline
		c := &n.Config
		c.Bind.Metrics, c.Admin.Pprof = "127.0.0.1:0", true
		c.Transactions.StatePartitions, c.Limits.PeerSilence = 4, 2*time.Second
	})
	if err := cluster.Start(); err != nil {
		return nil, errors.Join(err, cluster.Stop())
	}
	for _, n := range cluster.Nodes {
		n.Config.Bind.Metrics = n.Running().AdminAddr() // A browser finds the node there after a restart.
	}
	return &Stage{Cluster: cluster, options: options}, nil
}

// Configure gives a node a console, and the logins and the registry that the options ask for.
func (o Options) Configure(n *testcluster.Node) {
	c := &n.Config
	n.Pages, c.Admin.Faults, c.Storage.CheckpointBytes = pages.New, true, 16<<20
	c.Groups.InitialRebalanceDelay, c.Groups.OffsetsPartitions = 0, 4
	if o.Logins {
		c.Listeners = []config.Listener{{Name: "people", Bind: c.Bind.Kafka, SASL: []string{config.Plain}}}
		c.Bind.Kafka, c.Access.ACLs, c.Access.SuperUsers = config.Off, true, "User:"+Admin
		c.Access.FirstUser = Admin + ":" + Password
	}
	if o.Registry {
		c.Registry.Bind = config.On
	}
	if o.Issuer != "" {
		c.Issuers = []config.OAuth{issuerSettings(o.Issuer)}
	}
}

// ClientOptions returns the options of a Kafka client, which is that of Admin where people log in.
func (o Options) ClientOptions() []kgo.Opt {
	options := []kgo.Opt{kgo.ProducerLinger(0), kgo.MetadataMinAge(100 * time.Millisecond)}
	if o.Logins {
		options = append(options, kgo.SASL(plain.Auth{User: Admin, Pass: Password}.AsMechanism()))
	}
	return options
}

// network has ports for HTTP only.
type network struct{ *memnet.Network }

func (n network) Listen(ctx context.Context, kind, address string) (net.Listener, error) {
	if strings.HasPrefix(address, "127.0.0.1:") {
		return new(net.ListenConfig).Listen(ctx, kind, address)
	}
	return n.Network.Listen(ctx, kind, address)
}

// Console returns the address of the console of a node: http://127.0.0.1:12345.
func (s *Stage) Console(number int) string { return "http://" + s.Nodes[number-1].Config.Bind.Metrics }

// Client returns a Kafka client, of Admin where people log in.
func (s *Stage) Client(more ...kgo.Opt) (*kgo.Client, error) {
	options := append(s.options.ClientOptions(), kgo.SeedBrokers(s.Addrs()...), kgo.AllowAutoTopicCreation())
	return s.NewClient(append(options, more...)...)
}
