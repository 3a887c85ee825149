package console

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// The names of the registries that have no URL. Nodes compare them, see search.Query.Registry.
const (
	NoRegistry      = "none"
	BuiltInRegistry = "built-in"
)

const (
	// registryTimeout limits each of connecting to an external registry and waiting for its response.
	registryTimeout = 5 * time.Second
	// lookupTime is how long after its creation a decoder still waits for schemas.
	lookupTime = 8 * time.Second
	// maxFailedIDs ends the lookups of a decoder. Binary data that begins with a zero byte would otherwise
	// cause a request for each record.
	maxFailedIDs = 100
)

var errNoRegistry = errors.New("the console has no schema registry")

// Registry is the schema registry that a node's console uses. The zero value stands for none.
type Registry struct {
	// BuiltIn returns a transport to this node's registry that has the permissions of a user.
	BuiltIn func(principal string, groups acl.Groups, host string) http.RoundTripper

	// All users reach an external registry with the same credentials, so they can share its cache.
	url       string
	transport *http.Transport
	client    *sr.Client
	shared    *serde.Serde
}

// OpenExternalRegistry prepares the use of the registry in the settings. It does not connect yet.
func OpenExternalRegistry(settings config.ExternalRegistry) (r Registry, err error) {
	r.url = strings.TrimRight(settings.URL, "/")
	r.transport = &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: registryTimeout}).DialContext,
		TLSClientConfig: tlspolicy.New(), TLSHandshakeTimeout: registryTimeout,
		ResponseHeaderTimeout: registryTimeout, IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 8,
	}
	if settings.CA != "" {
		if r.transport.TLSClientConfig.RootCAs, err = pemfile.Pool(settings.CA); err != nil {
			return Registry{}, fmt.Errorf("admin.registry.ca: %w", err)
		}
	}
	var options []sr.ClientOpt
	if settings.User != "" {
		options = append(options, sr.BasicAuth(settings.User, settings.Password))
	}
	if r.client, err = serde.NewClient(r.url, r.transport, options...); err != nil {
		return Registry{}, fmt.Errorf("admin.registry.url: %w", err)
	}
	r.shared = serde.New(r.client)
	return r, nil
}

// Name returns NoRegistry, BuiltInRegistry or the URL of the external registry.
func (r *Registry) Name() string {
	switch {
	case r.client != nil:
		return r.url
	case r.BuiltIn != nil:
		return BuiltInRegistry
	}
	return NoRegistry
}

// Close closes the idle connections to an external registry.
func (r *Registry) Close() {
	if r.transport != nil {
		r.transport.CloseIdleConnections()
	}
}

// Client returns a client for a user's requests, or an error if there is no registry.
func (r *Registry) Client(who Person) (*sr.Client, error) {
	switch {
	case r.client != nil:
		return r.client, nil
	case r.BuiltIn != nil:
		return serde.NewClient("http://"+BuiltInRegistry, r.BuiltIn(who.Principal, who.Groups, hostOf(who.Address)))
	}
	return nil, errNoRegistry
}

// Decoder returns a decoder for one page or one step of a search that begins now. Only one goroutine may use
// it. Schemas of the built-in registry are cached in the decoder alone, so no user profits from the
// permissions of another, and a changed ACL applies to the next page.
func (r *Registry) Decoder(who Person, subjects serde.Subjects, now time.Time) search.Decoder {
	d := &decoder{
		serde: r.shared, subjects: subjects, deadline: now.Add(lookupTime),
		lookups: map[lookup]error{}, client: func() (*sr.Client, error) { return r.Client(who) },
	}
	if r.Name() == NoRegistry {
		d.refusal = errNoRegistry
	}
	return d.decode
}

// SchemaValidation returns the schema configs of a topic, which may be nil.
func SchemaValidation(topic *image.Topic) kafkaconfig.SchemaValidation {
	if topic == nil {
		return kafkaconfig.SchemaValidation{}
	}
	return kafkaconfig.SchemaValidationOf(topic.Configs)
}

// SubjectsOf returns the subjects under which the ids in a topic are looked up.
func SubjectsOf(current *image.Image, topic string) serde.Subjects {
	return records.SubjectsOf(topic, SchemaValidation(current.Topic(topic)))
}

type decoder struct {
	client   func() (*sr.Client, error)
	serde    *serde.Serde // It may be nil until a record names a schema.
	subjects serde.Subjects
	deadline time.Time
	lookups  map[lookup]error // The error is nil if the registry has returned the schema.
	failed   int
	refusal  error // It is the reason why no further ID is looked up.
}

type lookup struct {
	subject    string
	identifier schema.Identifier
}

func (d *decoder) decode(field serde.Field) (none serde.Decoded, err error) {
	frame, err := field.Frame()
	key := lookup{d.subjects.For(field), frame.Identifier}
	failure, seen := d.lookups[key]
	switch refused := !seen && d.refusal != nil; {
	case errors.Is(err, serde.ErrNoHeader), refused && serde.MayBeNumber(frame):
		return none, nil
	case err != nil:
		return none, err
	case refused:
		return none, fmt.Errorf("schema %s: %w", frame.Identifier, d.refusal)
	case failure != nil:
		return none, failure
	}
	if d.serde == nil {
		client, err := d.client()
		if err != nil {
			return none, err
		}
		d.serde = serde.New(client)
	}
	ctx, cancel := context.WithDeadline(context.Background(), d.deadline)
	defer cancel()
	decoded, err := d.serde.Decode(ctx, key.subject, field)
	switch {
	case errors.Is(err, serde.ErrNoHeader):
		return none, nil
	case errors.Is(err, serde.ErrUnknownID), errors.Is(err, serde.ErrUnavailable):
		d.lookups[key] = err
		if d.failed++; d.failed == maxFailedIDs {
			d.refusal = fmt.Errorf("not looked up, because the lookups of %d other IDs have failed", d.failed)
		}
	case !seen:
		d.lookups[key] = nil
	}
	return decoded, err
}
