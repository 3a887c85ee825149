package produce

import (
	"context"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/registry/validation"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol/batch"
)

// unvalidated is an append that waits for schema validation in the background.
type unvalidated struct {
	token uint64
	rules validation.Rules
	batch batch.Batch
}

// registryOf returns the node's schema registry, or a nil interface if it is off.
func registryOf(env *request.Env) validation.Registry {
	if env.Schemas == nil {
		return nil
	}
	return env.Schemas
}

// checkAll is checkWithSchemas with the rules of a work queue. A batch with a target offset is exempt from
// those too, since another cluster has accepted it.
func (b *planner) checkAll(replica *partition.Replica, records []byte,
) (partition.Append, *validation.Rules, error) {
	queue, isCopy := replica.Config().Queue, batch.HasPlace(records)
	checked, rules, err := b.checkWithSchemas(replica, records)
	if err == nil && queue != nil && !isCopy {
		err = checkJobs(checked.Batch, replica, queue, b.now)
	}
	return checked, rules, err
}

// checkWithSchemas is check with the fast path of schema validation. If that cannot accept the batch, it also
// returns the rules by which the write actor has to validate it. A batch with a target offset is exempt,
// because an import or a restore may copy it before its schemas.
func (b *planner) checkWithSchemas(replica *partition.Replica, records []byte,
) (partition.Append, *validation.Rules, error) {
	config := replica.Config()
	if !config.SchemaValidation.Enabled() || batch.HasPlace(records) {
		checked, err := check(records, config, b.request.Version, b.now, nil)
		return checked, nil, err
	}
	rules := validation.Rules{
		SchemaValidation: config.SchemaValidation, Topic: replica.Topic, MaxMessageBytes: config.MaxMessageBytes,
		Redact: b.request.Acks == 0, // Without a response, the error goes to the node's log.
	}
	if b.client.Tenants.IsNeeded() {
		env, client := b.env, b.client
		rules.IsHidden = func(subject string) bool {
			on := acl.Subject(subject)
			return env.Image().ACLs().OwnerOf(on) != nil && !env.May(client, acl.Read, on) &&
				env.Image().ACLs().OwnerOf(on) != image.Tenants(env.Image()).OfTopic(replica.Topic)
		}
	}
	fastPath := validation.NewFastPath(registryOf(b.env), &rules)
	checked, err := check(records, config, b.request.Version, b.now, fastPath)
	if err != nil || fastPath.Accepted() {
		return checked, nil, err
	}
	return checked, new(rules), nil
}

// validateSchemas starts the task that validates the waiting appends. Nothing writes to their batches
// meanwhile, since they have not been proposed.
func (a *Actor) validateSchemas(c *kit.Context) {
	appends, validator := a.gather.unvalidated, validation.NewValidator(registryOf(a.gather.hints.env))
	results := make([]error, 0, len(appends))
	a.validating = new(kit.BackgroundTasks)
	a.validating.Go(c, func(ctx context.Context) error {
		for i := range appends {
			results = append(results, validator.Validate(ctx, &appends[i].rules, appends[i].batch))
		}
		return nil
	}, func(panicked error) any {
		for len(results) < len(appends) {
			results = append(results, panicked)
		}
		a.validated.Store(&results)
		return validated{}
	})
}

func (a *Actor) onValidated(c *kit.Context) {
	results := a.validated.Swap(nil)
	if results == nil {
		return
	}
	for i, err := range *results {
		if err != nil {
			a.gather.withdraw(a.gather.unvalidated[i].token, err)
		}
	}
	a.gather.unvalidated = nil
	a.verifyNext(c)
}
