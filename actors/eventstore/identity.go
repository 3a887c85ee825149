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

// generatedPart matches the counters in the id of a PID. Spawn and SpawnPrefix end a name with "$" and a
// number in base 64, which no process counts beyond eight digits. The pool of broker.Workers numbers its
// workers in the order of their starts.
var generatedPart = regexp.MustCompile(
	`(\$[1-9a-zA-Z~+][0-9a-zA-Z~+]{0,7})(?:/|$)|/group/member/(worker-[0-9]+)/actor(?:/|$)`)

// wordPart matches a part such as "price$usd". SpawnPrefix produces one only after 40,000 other ids, so it is
// unlikely to produce the name of a stored history a second time.
var wordPart = regexp.MustCompile(`([^/$])\$[a-zA-Z]{3,8}(/|$)`)

// replacedPartition matches the number that a broker.Group adds to the path of a child while its predecessor
// still blocks. A topic's name has no "~".
var replacedPartition = regexp.MustCompile(`(/group/member/partition-[^/~]+)~[0-9]+(/child/actor)`)

// withoutReplacement returns the name that the first child of a partition has, whose history all share.
func withoutReplacement(name string) string {
	if !strings.Contains(name, "~") {
		return name
	}
	return replacedPartition.ReplaceAllString(name, "$1$2")
}

// mayContinue reports whether a stored history shows that a name is fixed, although checkName refuses it.
func mayContinue(name string, e entry) bool {
	return !e.empty() && checkName(wordPart.ReplaceAllString(name, "$1$2")) == nil
}

// checkName returns ErrGeneratedName if the next start of the actor may have another name.
func checkName(name string) error {
	// The activator of protoactor-go's remote package puts this before the name that its caller has chosen.
	match := generatedPart.FindStringSubmatch(strings.TrimPrefix(name, "activator/Remote$"))
	if match == nil {
		return nil
	}
	return fmt.Errorf("%w: %q can differ at the next start. Spawn the actor and its parents with SpawnNamed, "+
		"or pass an id to Store.WithID or eventstore.Using, which also accept a fixed name of this form. "+
		"For a grain, use eventstore.UsingIdentity", ErrGeneratedName, match[1]+match[2])
}
