package validation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// syncTimeout bounds the wait for the registry. The later batches of the connection wait as long.
const syncTimeout = 5 * time.Second

// Registry is the part of registry.Store that validation uses.
type Registry interface {
	// Current returns the local catalog without waiting, or an error while there is none.
	Current() (*catalog.Catalog, error)
	// Sync returns a catalog with every write that was acknowledged on any node before the call.
	Sync(context.Context) (*catalog.Catalog, error)
}

// currentOf returns the local catalog, or nil if there is none. Sync then reports the reason.
func currentOf(registry Registry) *catalog.Catalog {
	if registry != nil {
		if current, err := registry.Current(); err == nil {
			return current
		}
	}
	return nil
}

// Validator validates the batches of one request. It syncs the registry at most once for all of them.
type Validator struct {
	registry Registry
	catalog  *catalog.Catalog
	synced   bool
	syncErr  error
}

// NewValidator returns a Validator for batches that have already arrived. registry is nil if it is off.
func NewValidator(registry Registry) *Validator {
	return &Validator{registry: registry, catalog: currentOf(registry)}
}

// Validate returns nil if all records of a well-formed batch satisfy the rules. It blocks, so an actor must
// call it in a background task. Besides the error of ctx, it returns:
//
//	invalid records                          INVALID_RECORD, as a *batch.RecordsError
//	the registry is off                      INVALID_RECORD
//	the registry is loading or unreachable   NOT_ENOUGH_REPLICAS, which all clients retry
func (v *Validator) Validate(ctx context.Context, rules *Rules, b batch.Batch) error {
	if v.registry == nil {
		return protocol.Errorf(protocol.InvalidRecord, "topic %s has schema validation, but the schema registry "+
			"is off on the partition's leader; set registry.bind on all nodes", rules.Topic)
	}
	if v.catalog != nil {
		if err := v.checkBatch(ctx, rules, b); !errors.Is(err, errUnregistered) {
			return err
		}
	}
	if v.syncErr == nil {
		v.syncErr = v.sync(ctx)
	}
	if v.syncErr != nil {
		return v.syncErr
	}
	return v.checkBatch(ctx, rules, b)
}

func (v *Validator) sync(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	latest, err := v.registry.Sync(ctx)
	if err != nil {
		return protocol.Errorf(protocol.NotEnoughReplicas,
			"the records cannot be validated while the schema registry is unavailable: %v", err)
	}
	v.catalog, v.synced = latest, true
	return nil
}

// checkBatch checks the records against v.catalog. Until that is synced, it stops at the first unknown ID and
// returns errUnregistered, so that no decompressor is held during the sync.
func (v *Validator) checkBatch(ctx context.Context, rules *Rules, b batch.Batch) error {
	key := partCheck{catalog: v.catalog, rules: rules, rule: rules.Key, part: keyPart}
	value := partCheck{catalog: v.catalog, rules: rules, rule: rules.Value, part: valuePart}
	var refused []batch.RecordError
	var stopped error
	index := int32(0)
	err := b.Records(func(r batch.Record) bool {
		part, err := keyPart, key.check(ctx, r.Key, lastHeader(r.Headers, schema.KeyRecordHeader))
		if err == nil {
			part, err = valuePart, value.check(ctx, r.Value, lastHeader(r.Headers, schema.ValueRecordHeader))
		}
		switch {
		case ctx.Err() != nil:
			stopped = ctx.Err()
		case err == nil:
		case !v.synced && errors.Is(err, errUnregistered):
			stopped = errUnregistered
		default:
			message := fmt.Sprintf("the %s %.500s", part, err)
			refused = append(refused, batch.RecordError{Index: index, Message: message})
		}
		index++
		return stopped == nil && len(refused) < batch.MaxRecordErrors
	})
	if err := cmp.Or(err, stopped); err != nil || len(refused) == 0 {
		return err
	}
	return &batch.RecordsError{Records: refused, Cause: protocol.Errorf(protocol.InvalidRecord,
		"record %d of the batch fails schema validation: %s", refused[0].Index, refused[0].Message)}
}

// lastHeader returns the value of the last header with the key, or nil.
func lastHeader(headers []batch.RecordHeader, key string) []byte {
	for _, header := range slices.Backward(headers) {
		if header.Key == key {
			return header.Value
		}
	}
	return nil
}
