package serde

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema"
)

// fetch requests and parses a schema.
func (s *Serde) fetch(ctx context.Context, key cacheKey) cacheEntry {
	request := s.requestByID
	if key.identifier.HasGUID {
		request = s.requestByGUID
	}
	found, err := request(ctx, key)
	if HasCode(err, sr.ErrSchemaNotFound) {
		return cacheEntry{err: ErrUnknownID}
	}
	if err != nil {
		return cacheEntry{err: fmt.Errorf("%w: %w", ErrUnavailable, Explain(err))}
	}
	parsed, size, err := parse(ctx, s.client, found.Subject, found.Schema, schema.MaxLimits)
	return cacheEntry{parsed: parsed, id: schema.ID(found.ID), size: size, err: err}
}

// requestByID returns a schema. If that has references, its Subject is in the context in which they are.
func (s *Serde) requestByID(ctx context.Context, key cacheKey) (found sr.SubjectSchema, err error) {
	found.ID, found.Subject = int(key.identifier.ID), key.subject
	found.Schema, err = s.client.SchemaByID(sr.WithParams(ctx, sr.Subject(key.subject)), found.ID)
	if err != nil || len(found.References) == 0 {
		return found, err
	}
	schemaContext, err := s.ContextOfID(ctx, key.subject, key.identifier.ID)
	found.Subject = Qualify(schemaContext, "")
	return found, err
}

// ContextOfID returns the schema context in which the registry finds an id for a subject.
func (s *Serde) ContextOfID(ctx context.Context, subject string, id schema.ID) (string, error) {
	if subject == "" || ContextOf(subject) != "" {
		return ContextOf(subject), nil
	}
	ctx = sr.WithParams(ctx, sr.Subject(subject), sr.ShowDeleted)
	versions, err := s.client.SchemaVersionsByID(ctx, int(id))
	if len(versions) > 0 {
		return ContextOf(versions[0].Subject), nil
	}
	if refused, is := errors.AsType[*sr.ResponseError](err); is && refused.StatusCode == http.StatusNotFound {
		return "", nil // A registry without this route has no contexts either.
	}
	return "", err
}

// requestByGUID is like requestByID for a GUID.
func (s *Serde) requestByGUID(ctx context.Context, key cacheKey) (sr.SubjectSchema, error) {
	found, err := s.client.SchemaByGUID(ctx, key.identifier.String())
	if err != nil {
		return found, err
	}
	at, err := s.IDOfGUID(ctx, key.subject, key.identifier.String())
	found.ID, found.Subject = at.ID, Qualify(at.Context, "")
	return found, err
}

// IDOfGUID returns the id that a GUID has, with its context. Several contexts can have the GUID, each with
// its own references. Then the subject selects one, as it does for an id.
func (s *Serde) IDOfGUID(ctx context.Context, subject, guid string) (sr.ContextID, error) {
	all, err := s.client.SchemaIDsByGUID(ctx, guid)
	if err != nil {
		return sr.ContextID{}, err
	}
	if len(all) == 0 {
		return sr.ContextID{}, fmt.Errorf("the registry lists no id for the GUID %s", guid)
	}
	chosen := all[0]
	for _, at := range all {
		switch own := ContextOf(Qualify(at.Context, "")); {
		case len(all) == 1:
		case own == "":
			chosen = at
		default:
			selected, err := s.ContextOfID(ctx, subject, schema.ID(at.ID))
			if err != nil && !isRefusal(err) {
				return at, err
			}
			if selected == own {
				return at, nil
			}
		}
	}
	return chosen, nil
}

// isOutage reports whether a failure to fetch one schema would recur for every other schema.
func isOutage(err error) bool {
	return errors.Is(err, ErrUnavailable) && !isRefusal(err)
}

// isRefusal reports whether the registry lacks what was requested, or withholds it from the user.
func isRefusal(err error) bool {
	refused, is := errors.AsType[*sr.ResponseError](err)
	return is && (refused.StatusCode == http.StatusForbidden || refused.StatusCode == http.StatusNotFound)
}
