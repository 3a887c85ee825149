package pages

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/show"
)

// pageRequest is one page load or form submission. Its methods act with the permissions of the user.
type pageRequest struct {
	*site
	ctx   context.Context
	who   console.Person
	path  string // of the page
	query url.Values
	form  url.Values // of an action; empty for a GET
	value func(name string) string
	title string   // set by the page if it has a better one than its name
	tabs  []entry  // set by a page that is one of several views of the same thing
	notes []string // what the page should say beside its answer
}

func (s *site) pageRequest(ctx context.Context, r *http.Request) *pageRequest {
	who, _ := r.Context().Value(userKey{}).(console.Person)
	return &pageRequest{
		site: s, ctx: ctx, who: who, path: r.URL.Path, query: r.URL.Query(), form: url.Values{}, value: r.PathValue,
	}
}

// resultOf calls a method of an operation of the admin client. The error can be shown to the user.
func resultOf[T any](v *pageRequest, method func(*ops.Session) (T, error)) (result T, err error) {
	err = v.inSession(func(s *ops.Session) error {
		result, err = method(s)
		return err
	})
	return result, err
}

// inSession calls work with a session of the user, and adds the session's notes to the page. The session is
// for JSON, so that operations leave out the notes that explain their tables.
func (v *pageRequest) inSession(work func(*ops.Session) error) error {
	var notes strings.Builder
	var extra []*kgo.Client
	s := &ops.Session{
		Context: v.ctx, Printer: show.NewPrinter(io.Discard, true, false), Notes: &notes,
		Client: func(more ...kgo.Opt) (*kgo.Client, error) {
			if len(more) == 0 {
				return v.client()
			}
			client, err := v.clientPool.connect(v.who, more...)
			if err == nil {
				extra = append(extra, client)
			}
			return client, err
		},
		Registry: v.registry,
		LoginOf:  func(string) string { return "" }, // The console's connections do not use SASL.
		May:      func(operation acl.Operation, on acl.Resource) bool { return v.host.May(v.who, operation, on) },
	}
	err := work(s)
	for _, client := range extra {
		client.Close()
	}
	for note := range strings.Lines(notes.String()) {
		v.note(strings.TrimSpace(note))
	}
	return ops.Explain(err)
}

// note says something above the page, once.
func (v *pageRequest) note(text string) {
	if !slices.Contains(v.notes, text) {
		v.notes = append(v.notes, text)
	}
}

// client returns a Kafka client, which must not be closed.
func (v *pageRequest) client() (*kgo.Client, error) {
	one, err := v.clientPool.client(v.who)
	if err != nil {
		return nil, err
	}
	return one.Client, nil
}

// admin returns the user's client, wrapped for admin requests.
func (v *pageRequest) admin() (*kadm.Client, error) {
	client, err := v.client()
	if err != nil {
		return nil, err
	}
	return kadm.NewClient(client), nil
}

// node returns a client for the HTTP listener of a node. The route table checks the person's permissions.
func (v *pageRequest) node(id int32) *nodeapi.Client {
	return nodeapi.Over(v.host.Routes(v.who, id), id)
}

// summary returns the last sample of all topics and groups, and notes on the page what it lacks.
func (v *pageRequest) summary() history.Summary {
	summary := v.host.History(v.who).Summary(v.ctx)
	for _, text := range summary.Notes {
		v.note(text)
	}
	return summary
}

// misuse is the error for what was typed in a form.
func misuse(format string, values ...any) error { return ops.Misuse(format, values...) }

// missingError says that there is no such thing.
type missingError struct{ text string }

func (m *missingError) Error() string { return m.text }

func notFound(format string, values ...any) error {
	return &missingError{fmt.Sprintf(format, values...)}
}

// statusOf returns the HTTP status for an error of a page.
func statusOf(err error) int {
	var missing *missingError
	switch {
	case errors.As(err, &missing), errors.Is(err, kerr.UnknownTopicOrPartition),
		errors.Is(err, kerr.GroupIDNotFound), errors.Is(err, transactions.ErrNotFound),
		errors.Is(err, history.ErrNotFound), registryStatus(err) == http.StatusNotFound:
		return http.StatusNotFound
	case isForbidden(err):
		return http.StatusForbidden
	case ops.IsMisuse(err), errors.Is(err, kerr.PolicyViolation), errors.As(err, new(*refusedError)):
		return http.StatusBadRequest
	}
	return http.StatusServiceUnavailable
}

func isForbidden(err error) bool {
	for _, code := range []error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed,
		kerr.TransactionalIDAuthorizationFailed, kerr.DelegationTokenAuthorizationFailed, history.ErrDenied,
	} {
		if errors.Is(err, code) {
			return true
		}
	}
	return nodeapi.IsDenied(err) || registryStatus(err) == http.StatusForbidden
}
