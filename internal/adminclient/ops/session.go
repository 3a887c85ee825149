package ops

import (
	"context"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// Operation is one administrative task, such as listing topics. The fields of its struct are its parameters.
type Operation interface {
	// Run performs the task and writes the result to the session's printer.
	Run(*Session) error
}

// Session is what the command line or the console provides to an operation. Only May and Ask are optional.
type Session struct {
	Context       context.Context
	*show.Printer           // It receives the result, as tables or as JSON.
	Notes         io.Writer // It receives warnings and progress.

	// Client returns a Kafka client with additional options. The creator of the session closes it.
	Client func(more ...kgo.Opt) (*kgo.Client, error)
	// Registry returns a client for the schema registry, or an error that wraps ErrNoRegistry if there is none.
	Registry func() (*sr.Client, error)
	// Ask gets the consent to a plan that has not been given in advance, and reports whether it has asked a
	// person. Its error ends the change. The console asks on a page, and leaves Ask nil.
	Ask func(*Plan) (asked bool, err error)
	// LoginOf returns the SASL mechanism with which the clients have authenticated as user, or "".
	LoginOf func(user string) string
	// May checks a permission of the user without a request. It is nil where the ACLs are not known.
	May func(acl.Operation, acl.Resource) bool
}

// Admin returns a client from Client, wrapped for Kafka's admin requests.
func (s *Session) Admin() (*kadm.Client, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	return kadm.NewClient(client), nil
}

// Lacks reports whether the user is known to lack a permission. Operations check it before they request a
// detail that they can do without, because each denied request is a warning in the audit log.
func (s *Session) Lacks(operation acl.Operation, on acl.Resource) bool {
	return s.May != nil && !s.May(operation, on)
}

// Note writes a remark that is not part of the result. It redacts secrets and escapes control characters,
// since the values may contain text from the cluster.
func (s *Session) Note(format string, values ...any) {
	fmt.Fprintln(s.Notes, show.Lines(redact.Text(fmt.Sprintf(format, values...))))
}

// Remark writes an explanation that belongs above a table. Without a terminal it is a Note, because a script
// would take its lines for rows. The caller must pass untrusted values through show.Text.
func (s *Session) Remark(text string) error {
	if s.Terminal() {
		return s.Line("%s", text)
	}
	s.Note("%s", text)
	return nil
}

// Progress starts a progress line for a long task. See show.NewProgress for the parameters.
func (s *Session) Progress(what string, total int64, unit func(int64) string) *show.Progress {
	return show.NewProgress(s.Notes, what, total, unit)
}
