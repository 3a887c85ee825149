package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Bounds of what a command waits for, so that none waits for ever.
const (
	dialTimeout  = 5 * time.Second
	retryTimeout = 30 * time.Second // for one request, with all its repetitions
)

// World is the process environment of a command. Tests replace it.
type World struct {
	Context context.Context // ends when the process is told to stop
	Environ []string
	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer

	// Connect and Ask, if they are not nil, replace the flags: they return a Kafka client and a client of the
	// admin API, which the session does not close. Decide replaces the prompt of Confirm, and its error ends
	// the command.
	Connect func(more ...kgo.Opt) (*kgo.Client, error)
	Ask     func() (*nodeapi.Client, error)
	Decide  func(question string) error

	abort context.CancelCauseFunc // It ends Context, and is nil outside of Run.
}

// Session gives a command its output and its connections to the cluster.
type Session struct {
	World
	*show.Printer // for standard output

	flags      *Flags
	target     *target          // nil until it is needed
	candidates []sasl.Mechanism // the SASL mechanisms left to try; nil until the first client
	admin      *kadm.Client
	open       []*kgo.Client
	choice     NodeChoice
	dials      dialWatch

	registry          *sr.Client // nil until it is needed
	registryTransport *registryTransport

	prompting sync.Mutex // the clients of several nodes may need the password at the same time
}

// New prepares a session; it connects when a client is asked for.
func New(world World, flags *Flags) *Session {
	return &Session{World: world, Printer: world.NewPrinter(flags.JSON), flags: flags}
}

// Ops returns the session in which the operations of the admin client run on behalf of this command.
func (s *Session) Ops() *ops.Session {
	return &ops.Session{
		Context: s.Context, Printer: s.Printer, Notes: markTerminal(s.Stderr),
		Client: s.Client, Registry: s.Registry, Ask: s.consent, LoginOf: s.LoginOf,
	}
}

// Close closes all clients.
func (s *Session) Close() {
	s.closeAfter(0)
	s.closeRegistry()
}

// closeAfter closes all clients but the first kept ones.
func (s *Session) closeAfter(kept int) {
	for _, client := range s.open[kept:] {
		client.Close()
	}
	s.open = s.open[:kept]
}

// Admin returns a client for admin requests. All calls return the same client.
func (s *Session) Admin() (*kadm.Client, error) {
	if s.admin == nil {
		client, err := s.Client()
		if err != nil {
			return nil, err
		}
		s.admin = kadm.NewClient(client)
	}
	return s.admin, nil
}

// Client returns a new Kafka client with additional options, such as the topics to consume. The client has
// connected and authenticated. Close closes it.
func (s *Session) Client(more ...kgo.Opt) (*kgo.Client, error) {
	if s.abort != nil {
		logins := &loginWatch{abort: s.abort, since: map[int32]time.Time{}}
		more = append(slices.Clip(more), kgo.WithHooks(logins, &s.dials))
	}
	if s.Connect != nil {
		return s.Connect(more...)
	}
	target, err := s.where()
	if err != nil {
		return nil, err
	}
	if len(target.Server) == 0 && target.byAdminURL && target.AdminURL == "" {
		return nil, ops.Misuse("the profile has only a schema registry, and this command needs a server")
	}
	if err = target.listenerErr; target.byAdminURL && target.clusterID == "" {
		err = s.discoverServers()
	}
	if err != nil {
		return nil, err
	}
	dial, err := target.dialer()
	if err != nil {
		return nil, err
	}
	if s.candidates == nil {
		if s.candidates, err = s.saslMechanisms(); err != nil {
			return nil, err
		}
	}
	var refused error // of a password: it says more than that the server lacks the next way
	for {
		// Offer one mechanism at a time: franz-go would try the next on the connection that the broker has
		// just closed.
		candidate := kgo.SASL(s.candidates[:min(len(s.candidates), 1)]...)
		client, err := s.connect(append([]kgo.Opt{kgo.Dialer(dial), candidate}, more...))
		switch {
		case err == nil:
			s.open = append(s.open, client)
			if err := s.verifyCluster(client); err != nil {
				return nil, err
			}
			return client, nil
		case errors.Is(err, kerr.SaslAuthenticationFailed): // a user may have a password for one way only
			refused = err
		case !errors.Is(err, kerr.UnsupportedSaslMechanism):
			return nil, target.explainConnectError(err)
		}
		if len(s.candidates) < 2 {
			return nil, target.explainConnectError(cmp.Or(refused, err))
		}
		s.candidates = s.candidates[1:]
	}
}

// connect returns a client that the cluster has answered.
func (s *Session) connect(options []kgo.Opt) (*kgo.Client, error) {
	if s.target.file.ID != "" { // A cluster that sends its clients to another one still serves its commands.
		options = append(options, kgo.SoftwareNameAndVersion("chronik", "1"))
	}
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.target.Server...), kgo.ClientID(cmp.Or(s.target.file.ID, "chronik")),
		kgo.RetryTimeout(retryTimeout), kgo.RecordDeliveryTimeout(retryTimeout),
	}, options...)...)
	if err != nil {
		return nil, err
	}
	if err := client.Ping(s.Context); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// Settings returns the node configuration that selects the cluster, and its source. Both are nil if the
// cluster was not selected by a configuration file.
func (s *Session) Settings() (*config.Config, *config.Source, error) {
	target, err := s.where()
	if err != nil || target.source == nil || target.source.Path == "" {
		return nil, nil, err
	}
	return target.settings, target.source, nil
}

// Progress begins to show how far a long task is.
func (s *Session) Progress(what string, total int64, unit func(int64) string) *show.Progress {
	return s.Ops().Progress(what, total, unit)
}

// Note writes a remark to standard error, with secrets redacted and control characters escaped.
func (s *Session) Note(format string, values ...any) {
	s.Ops().Note(format, values...)
}

func (s *Session) where() (*target, error) {
	if s.target == nil {
		found, err := findTarget(s.flags, s.Environ)
		if err != nil {
			return nil, err
		}
		if s.target = found; s.flags.CommandConfig != nil && len(found.file.Ignored) > 0 {
			s.Note("Note: %s: not used: %s", *s.flags.CommandConfig, strings.Join(found.file.Ignored, ", "))
		}
	}
	return s.target, nil
}

// Interrupted reports whether err only means that the user has interrupted the command.
func (s *Session) Interrupted(err error) bool {
	return s.Context.Err() != nil && errors.Is(err, context.Canceled)
}
