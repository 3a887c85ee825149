package session

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/actors/config"
)

// Bounds of what a command waits for, so that none waits for ever.
const (
	dialTime  = 5 * time.Second
	retryTime = 30 * time.Second // for one request, with all its repetitions
)

// World is the process around a command, replaced by tests.
type World struct {
	Context context.Context // ends when the process is told to stop
	Environ []string
	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer

	// Connect and Ask take the place of the flags in a program that runs commands itself, such as a node for
	// its console: they return a client of Kafka, and one of a node's HTTP listener. Nil: the flags say where.
	// What they return is closed by whoever has set them. Decide takes the place of the person at the terminal:
	// it gets the question of Confirm, and its error ends the command.
	Connect func(more ...kgo.Opt) (*kgo.Client, error)
	Ask     func() (*nodeapi.Client, error)
	Decide  func(question string) error

	abort context.CancelCauseFunc // It ends Context, and is nil outside of Run.
}

// Session is what a command works with. The world is its process.
type Session struct {
	World
	*show.Printer // for standard output

	flags  *Flags
	target *target          // nil until it is needed
	ways   []sasl.Mechanism // to log in that are left to try; nil until the first client
	admin  *kadm.Client
	open   []*kgo.Client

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
		Client: s.Client, Confirm: s.Confirm, LoginOf: s.LoginOf,
	}
}

// Close closes all clients.
func (s *Session) Close() {
	for _, client := range s.open {
		client.Close()
	}
	s.open = nil
}

// Admin returns the client for questions and changes, the same at each call.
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

// Client returns a new client, with further options such as the topics to consume. The cluster has answered
// it.
func (s *Session) Client(more ...kgo.Opt) (*kgo.Client, error) {
	if s.abort != nil {
		more = append(slices.Clip(more), kgo.WithHooks(&loginWatch{abort: s.abort, since: map[int32]time.Time{}}))
	}
	if s.Connect != nil {
		return s.Connect(more...)
	}
	target, err := s.where()
	if err != nil {
		return nil, err
	}
	dial, err := target.dialer()
	if err != nil {
		return nil, err
	}
	if s.ways == nil {
		if s.ways, err = s.logins(); err != nil {
			return nil, err
		}
	}
	var refused error // of a password: it says more than that the server lacks the next way
	for {
		// One way at a time: the library tries a second one on the connection that servers close after the first.
		way := kgo.SASL(s.ways[:min(len(s.ways), 1)]...)
		client, err := s.connect(append([]kgo.Opt{kgo.Dialer(dial), way}, more...))
		switch {
		case err == nil:
			s.open = append(s.open, client)
			return client, nil
		case errors.Is(err, kerr.SaslAuthenticationFailed): // a user may have a password for one way only
			refused = err
		case !errors.Is(err, kerr.UnsupportedSaslMechanism):
			return nil, target.unreached(err)
		}
		if len(s.ways) < 2 {
			return nil, target.unreached(cmp.Or(refused, err))
		}
		s.ways = s.ways[1:]
	}
}

// connect returns a client that the cluster has answered.
func (s *Session) connect(options []kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.target.Server...), kgo.ClientID("chronik"),
		kgo.RetryTimeout(retryTime), kgo.RecordDeliveryTimeout(retryTime),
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

// Settings returns the configuration of the node that the command was told to ask, and what it was read from;
// nil if it was told in another way where the cluster is.
func (s *Session) Settings() (*config.Config, *config.Source, error) {
	target, err := s.where()
	if err != nil {
		return nil, nil, err
	}
	return target.settings, target.source, nil
}

// Progress begins to show how far a long task is.
func (s *Session) Progress(what string, total int64, unit func(int64) string) *show.Progress {
	return s.Ops().Progress(what, total, unit)
}

// Note tells a person something beside the answer. Errors in it may have text of the cluster.
func (s *Session) Note(format string, values ...any) {
	s.Ops().Note(format, values...)
}

func (s *Session) where() (*target, error) {
	if s.target == nil {
		found, err := findTarget(s.flags, s.Environ)
		if err != nil {
			return nil, err
		}
		s.target = found
	}
	return s.target, nil
}

// Interrupted tells whether an error only says that the person has ended the command.
func (s *Session) Interrupted(err error) bool {
	return s.Context.Err() != nil && errors.Is(err, context.Canceled)
}
