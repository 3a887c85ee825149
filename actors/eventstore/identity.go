package eventstore

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/persistence"

	"github.com/chronik-go/chronik/internal/lazy"
)

// WithID returns a provider for the one history that is called id. It ignores the names that its methods get,
// so the actor may have any PID. The id is used as it is, even if it looks generated, and must not be empty.
func (s *Store) WithID(id string) persistence.Provider { return fixedID{s, id} }

type fixedID struct {
	store *Store
	id    string
}

// GetState implements persistence.Provider.
func (p fixedID) GetState() persistence.ProviderState {
	if p.id == "" {
		panic(errors.New("eventstore: the persistence id is empty"))
	}
	return &incarnation{store: p.store, id: p.id}
}

// Using is persistence.Using for Props that serve many histories. It calls id at each start of an actor, and
// passes the result to Store.WithID.
func Using(store *Store, id func(actor.Context) string) actor.ReceiverMiddleware {
	return func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(c actor.ReceiverContext, envelope *actor.MessageEnvelope) {
			if _, starts := envelope.Message.(*actor.Started); starts {
				persistence.Using(store.WithID(id(c.(actor.Context))))(next)(c, envelope)
			} else {
				next(c, envelope)
			}
		}
	}
}

// Identity is what this package needs of protoactor-go's *cluster.ClusterIdentity. Importing that package
// would link gRPC into every program, and register file names such as cluster.proto for the whole process.
type Identity interface {
	GetKind() string
	GetIdentity() string
}

// UsingIdentity is persistence.Using for the grains of protoactor-go's cluster. Pass
// cluster.GetClusterIdentity as identity. A grain then has the history that GrainID names, on whichever
// member it is activated.
func UsingIdentity[I Identity](
	store *Store, identity func(actor.ExtensionContext) I,
) actor.ReceiverMiddleware {
	return Using(store, func(c actor.Context) string {
		grain := identity(c)
		return GrainID(grain.GetKind(), grain.GetIdentity())
	})
}

// GrainID returns the name of a grain's history, such as "grain:account/ann". The kind is escaped like a
// segment of a URL's path, so that no two grains share a name.
func GrainID(kind, identity string) string { return "grain:" + url.PathEscape(kind) + "/" + identity }

// Names returns the sorted names of all histories that have an event or a snapshot. It loads the index of
// every partition.
func (s *Store) Names() ([]string, error) {
	var names []string
	for _, p := range s.partitions {
		if _, err := p.lookup(""); err != nil {
			return nil, fmt.Errorf("eventstore: list the histories: %w", err)
		}
		p.mu.Lock()
		for name, e := range p.index.entries {
			if !e.empty() {
				names = append(names, name)
			}
		}
		p.mu.Unlock()
	}
	slices.Sort(names)
	return names, nil
}

// counter matches how Spawn and SpawnPrefix end a name: with "$" and a number in base 64, which no process
// counts beyond eight digits.
const counter = `\$[1-9a-zA-Z~+][0-9a-zA-Z~+]{0,7}`

// A provider gets only the id of a PID, and SpawnNamed can produce every id. So only the place of a counter
// tells how sure it is that the name is generated.
var (
	// managedPart matches the counters of actors that the program does not name: those that the activators of
	// protoactor-go spawn, such as grains, and the workers of broker.Workers.
	managedPart = lazy.Regexp(`^(?:partition-)?activator/.*(` + counter + `)(?:/|$)` +
		`|/group/member/(worker-[0-9]+)/actor(?:/|$)`)
	// spawnedPart matches a name from Spawn.
	spawnedPart = lazy.Regexp(`(?:^|/)(` + counter + `)(?:/|$)`)
	// wordPart matches a name such as "$usd". Spawn produces one only after 40,000 other ids, and never for
	// more than 52 ids in a row, so a program that uses Spawn is refused for its other actors.
	wordPart = lazy.Regexp(`\$([a-zA-Z]{3,8}(?:/|$))`)
	// ambiguousPart also matches a name from SpawnPrefix, and a fixed one such as "account$17".
	ambiguousPart = lazy.Regexp(`(` + counter + `)(?:/|$)`)
)

// replacedPartition matches the number that a broker.Group adds to the path of a child while its predecessor
// still blocks. A topic's name has no "~".
var replacedPartition = lazy.Regexp(`(/group/member/partition-[^/~]+)~[0-9]+(/child/actor)`)

// withoutReplacement returns the name that the first child of a partition has, whose history all share.
func withoutReplacement(name string) string {
	if !strings.Contains(name, "~") {
		return name
	}
	return replacedPartition().ReplaceAllString(name, "$1$2")
}

// mayContinue reports whether a stored history shows that a name comes again, whatever it looks like.
func mayContinue(name string, e entry) bool { return !e.empty() && checkPart(managedPart(), name) == nil }

// checkName returns ErrGeneratedName if the next start of the actor is likely to have another name.
func checkName(name string) error {
	if err := checkPart(managedPart(), name); err != nil || !strings.Contains(name, "$") {
		return err
	}
	return checkPart(spawnedPart(), wordPart().ReplaceAllString(withoutActivator(name), "$1"))
}

// checkWrite returns ErrGeneratedName if the store takes no writes for the history e under this name.
func (s *Store) checkWrite(name string, e entry) error {
	if mayContinue(name, e) {
		if s.options.StrictNames { // A low counter comes again after a restart, for another actor.
			return checkPart(ambiguousPart(), wordPart().ReplaceAllString(name, "$1"))
		}
		return nil
	}
	if err := checkName(name); err != nil {
		return err
	}
	err := checkPart(ambiguousPart(), name)
	if err == nil || s.options.StrictNames {
		return err
	}
	s.nameWarning.Do(func() {
		s.options.Logger.Warn("eventstore: the name counts as fixed; if it comes from SpawnPrefix, the next "+
			"start will not find its history, so use Store.WithID", "actor", name)
	})
	return nil
}

// withoutActivator removes what protoactor-go's remote package puts before the name that its caller chose.
func withoutActivator(name string) string { return strings.TrimPrefix(name, "activator/Remote$") }

// checkPart returns ErrGeneratedName if the name has the part.
func checkPart(part *regexp.Regexp, name string) error {
	match := part.FindStringSubmatch(withoutActivator(name))
	if match == nil {
		return nil
	}
	return fmt.Errorf("%w: %q can differ at the next start. Spawn the actor and its parents with SpawnNamed, "+
		"or pass an id to Store.WithID or eventstore.Using, which also accept a fixed name of this form. "+
		"For a grain, use eventstore.UsingIdentity", ErrGeneratedName, strings.Join(match[1:], ""))
}
