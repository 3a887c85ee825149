package sim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/tests/harness/schemahistory"
)

// registryClient sends requests to the registry actors. It takes the place of the REST handler and of
// registry.Store, which need goroutines.
type registryClient struct {
	caller
	history  *schemahistory.History
	requests *schemahistory.Client
	onlyNode int32 // 0: each request goes to a random node
	ended    bool
	lastErr  error
}

func registryOf(broker kit.Address) kit.Address { return broker.Child("registry") }

func (c *registryClient) done() bool { return c.ended }

func (c *registryClient) waits() string {
	return fmt.Sprintf("%s waits for the schema registry (%v)", c.name, c.lastErr)
}

// begin sends the next request. Registrations start at full seconds, so that those of several clients collide.
func (c *registryClient) begin() {
	q, ok := c.requests.Next()
	if c.ended = !ok || c.over; c.ended {
		return
	}
	s, pause := c.world.scheduler, time.Duration(0)
	if q.Operation == schemahistory.Register {
		pause = s.now.Add(time.Second + c.world.idle(time.Second/2)).Truncate(time.Second).Sub(s.now)
	}
	s.after(pause, func() { c.attempt(cmp.Or(c.onlyNode, c.anyNode()), q) })
}

func (c *registryClient) attempt(node int32, q schemahistory.Request) {
	c.askPart(node, registryOf, func(replyTo kit.Address) any { return registry.Sync{ReplyTo: replyTo} },
		func(message any, err error) {
			synced, _ := message.(registry.Synced)
			if err = cmp.Or(err, synced.Err); err != nil {
				c.fail(err)
			} else if records, r := evaluate(synced.Catalog, q); len(records) == 0 {
				c.complete(node, r)
			} else {
				c.append(node, q, r, registry.Append{At: synced.Position, IDFloor: synced.Catalog.IDFloor(), Records: records})
			}
		})
}

func (c *registryClient) append(node int32, q schemahistory.Request, r schemahistory.Response, m registry.Append) {
	c.askPart(node, registryOf, func(replyTo kit.Address) any {
		m.ReplyTo = replyTo
		return m
	}, func(message any, err error) {
		appended, _ := message.(registry.Appended)
		switch err = cmp.Or(err, appended.Err); {
		case errors.Is(err, registry.ErrConflict):
			c.attempt(node, q)
		case err != nil:
			c.fail(err)
		default:
			c.complete(node, r)
		}
	})
}

func (c *registryClient) complete(node int32, r schemahistory.Response) {
	c.requests.Complete(fmt.Sprint("node ", node), r)
	c.world.expect(c.history.Err() == nil, "%v", c.history.Err())
	c.begin()
}

func (c *registryClient) fail(err error) {
	// Only the registry writes to its topic, so such a record is the result of a write that should have failed.
	c.world.expect(!strings.Contains(err.Error(), "unreadable record"), "%v", err)
	c.lastErr = err
	c.requests.Fail()
	c.again(c.begin)
}

// evaluate returns the records that a request writes, and its response once they are committed.
func evaluate(c *catalog.Catalog, q schemahistory.Request) (records []catalog.Record, r schemahistory.Response) {
	proposal := &catalog.Proposal{
		Subject: q.Subject, Type: schema.Avro, Text: q.Schema, Limits: schema.DefaultLimits,
		DefaultLevel: schema.Backward,
	}
	var v *catalog.Version
	var err error
	switch q.Operation {
	case schemahistory.Register:
		records, v, err = c.Register(proposal)
	case schemahistory.SoftDelete, schemahistory.PermanentDelete:
		records, _, err = c.DeleteSubject(q.Subject, q.Operation == schemahistory.PermanentDelete)
	case schemahistory.Lookup, schemahistory.LookupAfterDelete:
		v, err = c.Lookup(proposal, catalog.All)
	case schemahistory.GetByID:
		versions := c.VersionsOf(catalog.DefaultContext, schema.ID(q.ID), catalog.All)
		if len(versions) == 0 {
			return nil, schemahistory.Response{ErrorCode: catalog.CodeSchemaNotFound}
		}
		v = versions[0]
	}
	if err != nil {
		r.ErrorCode = err.(*catalog.Error).Code
	} else if v != nil {
		r = schemahistory.Response{ID: int(v.ID), Version: int(v.Number), Schema: v.Text()}
	}
	return records, r
}
