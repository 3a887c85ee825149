package rest

import (
	"errors"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// readProposal returns a synced catalog and the schema in the request's body.
func (q *request) readProposal() (*catalog.Catalog, *catalog.Proposal, error) {
	var body struct {
		schemaBody
		tagEdits
	}
	if err := q.decodeBody(&body); err != nil {
		return nil, nil, err
	}
	format, err := formats.ParseType(string(body.Type))
	if err != nil {
		return nil, nil, catalog.Errorf(catalog.CodeInvalidSchema, "Invalid schema type: %.200v", err)
	}
	c, err := q.syncSubject()
	if err == nil {
		err = body.tagEdits.check(c, q.subject)
	}
	if err == nil {
		err = q.reserveForNew(c.ParsingBytes(q.subject, body.Schema, body.References))
	}
	if err != nil {
		return nil, nil, err
	}
	isImport := c.EffectiveMode(q.subject) == catalog.Import
	if !isImport {
		body.GUID = "" // The request may be an edited response, with the GUID of another version.
	}
	// Clients send -1 or 0 for "no ID", but 0 is also an ID that can be imported.
	if body.ID != nil && (*body.ID < 0 || *body.ID == 0 && !isImport) {
		body.ID = nil
	}
	var guid *catalog.GUID
	if parsed, ok := catalog.ParseGUID(body.GUID); ok {
		guid = &parsed
	} else if body.GUID != "" {
		return nil, nil, catalog.Errorf(catalog.CodeInvalidSchema, "The guid %.100q is not a UUID", body.GUID)
	}
	return c, &catalog.Proposal{
		Subject: q.subject, Type: format, Text: body.Schema, References: body.References,
		Contract: body.Contract, ID: body.ID, GUID: guid, Version: body.Version, Normalize: q.flag("normalize"),
		Limits: q.Limits, DefaultLevel: q.Compatibility(), MayRead: q.referenceAuthorizer(),
	}, nil
}

// aloneFactor is how many times Options.ParserBytes a new schema may take when it is parsed alone.
const aloneFactor = 4

// reserveForNew is reserve for a schema of a request, which is refused if the node could not parse it.
func (q *request) reserveForNew(bytes int64) error {
	if q.ParserBytes > 0 && bytes/aloneFactor > q.ParserBytes {
		return catalog.Errorf(catalog.CodeSchemaTooLarge, "Parsing this schema takes about %d MiB, which is too "+
			"much for this node; raise its memory.limit", bytes>>20)
	}
	return q.reserve(bytes)
}

// referenceAuthorizer returns a check of Read that audits each refused subject only once.
func (q *request) referenceAuthorizer() func(subject string) bool {
	permissions := map[string]bool{}
	return func(subject string) bool {
		if _, found := permissions[subject]; !found {
			permissions[subject] = q.caller.Authorize(Read, subject)
		}
		return permissions[subject]
	}
}

func (q *request) register() (any, error) {
	const action = "RegisterSchema"
	c, p, err := q.readProposal()
	if err != nil {
		return nil, err
	}
	// Skipping the compatibility check needs the permission to turn it off.
	if p.Force = q.flag("force"); p.Force && !q.caller.Authorize(AlterConfig, q.subject) {
		return nil, catalog.Errorf(catalog.CodeForbidden,
			"User is denied operation AlterConfigs on the subject, which the parameter force needs")
	}
	// The first attempt runs outside the store's write queue. It answers producers whose schema is already
	// registered, and for the others it leaves the costly results in the proposal.
	var records []catalog.Record
	var v *catalog.Version
	err = q.withParser(func() (err error) {
		records, v, err = c.Register(p)
		return err
	})
	if err != nil {
		q.caller.Changed(action, q.subject, err)
	} else if len(records) > 0 {
		err = q.update(action, func(c *catalog.Catalog) (records []catalog.Record, err error) {
			records, v, err = c.Register(p)
			return records, err
		})
	}
	if err != nil {
		return nil, err
	}
	return q.formatted(c, v)
}

func (q *request) lookup() (any, error) {
	c, p, err := q.readProposal()
	if err != nil {
		return nil, err
	}
	var v *catalog.Version
	err = q.withParser(func() (err error) {
		v, err = c.Lookup(p, q.filter())
		return err
	})
	if err != nil {
		return nil, err
	}
	return q.formatted(c, v)
}

func (q *request) check() (any, error) {
	c, p, err := q.readProposal()
	if err != nil {
		return nil, err
	}
	var reasons []string
	err = q.withParser(func() (err error) {
		if q.version == 0 {
			reasons, err = c.Check(p)
		} else {
			reasons, err = c.CheckAgainst(p, q.version)
		}
		return err
	})
	refusal, ok := errors.AsType[*catalog.Error](err)
	if ok && refusal.Code == catalog.CodeInvalidSchema && q.flag("verbose") {
		reasons, err = []string{refusal.Message}, nil
	}
	response := map[string]any{"is_compatible": len(reasons) == 0}
	if q.flag("verbose") {
		response["messages"] = append([]string{}, reasons...)
	}
	return response, err
}
