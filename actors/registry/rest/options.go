package rest

import (
	"context"
	"net/http"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// Store gives access to the registry's log. Its errors are reported with status 500: error code 50002 if
// they wrap context.DeadlineExceeded, and 50001 otherwise. A *catalog.Error is reported with its own code.
type Store interface {
	// Current returns the local catalog without waiting. It fails while the log is loading or unreadable.
	Current() (*catalog.Catalog, error)
	// Sync returns a catalog that includes every write that any node acknowledged before the call.
	Sync(ctx context.Context) (*catalog.Catalog, error)
	// Update calls change with a synced catalog, on the caller's goroutine, and appends the records as one
	// batch if the log has not moved since. Otherwise it calls change again. change may return no records.
	Update(ctx context.Context, change func(*catalog.Catalog) ([]catalog.Record, error)) error
}

// Action is an operation on a subject that needs a permission.
type Action uint8

// The actions.
const (
	Describe       Action = iota // see the subject in lists, and list its versions
	Read                         // read its schemas, refer to them, and check compatibility
	Write                        // register a version
	Delete                       // delete the subject or a version
	DescribeConfig               // read its config and mode
	AlterConfig                  // change its config and mode
)

// Caller is an authenticated client. Subjects are spelled as catalog.Qualify spells them. The empty subject
// stands for the whole registry, and is also used for the settings of a whole context.
type Caller interface {
	// May reports whether the action is allowed, without an audit entry. Lists are filtered with it.
	May(action Action, subject string) bool
	// Authorize reports whether the action is allowed, and audits a refusal.
	Authorize(action Action, subject string) bool
	// Changed audits the outcome of an authorized change.
	Changed(action, subject string, err error)
}

// Options configure Handler. Only Store is required.
type Options struct {
	Store Store
	// Authenticate identifies the client. If it returns false, it has written the response. If it is nil,
	// every client may do everything.
	Authenticate func(http.ResponseWriter, *http.Request) (Caller, bool)
	// Limits apply to new schemas. The zero value means schema.DefaultLimits.
	Limits schema.Limits
	// ParserBytes bounds the memory of the schemas that requests are parsing; a larger schema is parsed alone,
	// and a much larger new one is refused. Zero means no bound.
	ParserBytes int64
	// Admit may refuse the records of a change that is no deletion. isNew says that they add a schema. If it is
	// nil, all are admitted.
	Admit func(records []catalog.Record, isNew bool) error
	// Compatibility returns the level that applies where none is configured. Nil means schema.Backward.
	Compatibility func() schema.Level
	// ClusterID returns the ID of the Kafka cluster.
	ClusterID func() string
	// Version and Commit identify the build of the server.
	Version, Commit string
	Log             zerolog.Logger
}

// unrestricted is the Caller of a registry without authentication.
type unrestricted struct{}

func (unrestricted) May(Action, string) bool       { return true }
func (unrestricted) Authorize(Action, string) bool { return true }
func (unrestricted) Changed(string, string, error) {}
