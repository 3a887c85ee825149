package imports

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/protocol/batch"
)

func isSchemas(topic *work) bool { return topic.Name == registry.Topic }

// planSchemaIDs makes sure that the ids in the source's records mean nothing else in the new cluster, now or
// later. The source may register more schemas, so the new registry has to leave a gap after the source's ids.
func (r *run) planSchemaIDs(ctx context.Context) error {
	gap := idgaps.Due("import:"+url.PathEscape(r.sourceID), idgaps.Size)
	source, err := r.from.readSchemas(ctx)
	if source != nil { // A copy of the topic may stay incomplete, so it does not show the highest id.
		r.schemaGaps = []string{gap, idgaps.Seen(source.HighestID())}
	} else if err != nil {
		r.schemaGaps = []string{gap}
	}
	if slices.ContainsFunc(r.Topics, isSchemas) { // The new registry has nothing but a copy.
		return ctx.Err() // Copying the topic reports why it cannot be read.
	}
	isWaived := !rules.Select(nil, r.command.Except).Selects(registry.Topic)
	var own *catalog.Catalog
	if source != nil {
		own, err = r.to.readSchemas(ctx)
	}
	if err != nil && (isWaived || errors.Is(err, kerr.TopicAuthorizationFailed)) {
		r.note("The schema ids of the two clusters were not compared: %v.", err)
		return ctx.Err()
	}
	if own == nil {
		return err
	}
	clash := source.FindClash(own)
	if clash == nil {
		return nil
	}
	finding := fmt.Sprintf("the schema id %d of the source's subject %.200q stands for another schema in the "+
		"new cluster, so records with that id would be decoded wrongly there", clash.ID, clash.Subject)
	if isWaived {
		r.note("Note that %s.", finding)
		return nil
	}
	return fmt.Errorf("%s. Nothing was copied. Delete the topic %s of the new cluster and the records that "+
		"use its schemas, or import with --except %[2]s if no imported topic has such ids. %s", finding,
		registry.Topic, systemtopics.Advice(registry.Topic))
}

// readSchemas returns the state of the cluster's schema registry, or nil if it has no topic.
func (c *cluster) readSchemas(ctx context.Context) (*catalog.Catalog, error) {
	found, err := c.describeStable(ctx, registry.Topic)
	if found == nil {
		return nil, err
	}
	builder, offsets := catalog.NewBuilder(), found.spans[0]
	for b, err := range c.logReader(ctx, topicPartition{registry.Topic, 0}, offsets.start, offsets.stable).All {
		if err == nil {
			err = b.Records(func(record batch.Record) bool {
				// No client gets a schema from a record that cannot be read.
				_ = builder.Apply(int64(record.Offset), catalog.Record{Key: record.Key, Value: record.Value})
				return true
			})
		}
		if err != nil {
			return nil, fmt.Errorf("%s, topic %s: %w", c.role, registry.Topic, err)
		}
	}
	return builder.Snapshot(), nil
}

// skipSchemaIDs asks the new registry for the gap that planSchemaIDs has found necessary.
func (r *run) skipSchemaIDs(ctx context.Context) error {
	if len(r.schemaGaps) == 0 {
		return nil
	}
	answers, err := r.to.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{
		Op: kadm.AppendConfig, Name: kafkaconfig.RegistryIDGaps, Value: new(strings.Join(r.schemaGaps, ",")),
	}})
	for _, answer := range answers {
		err = errors.Join(err, ops.Refused(answer.Err, answer.ErrMessage))
	}
	if err != nil {
		return fmt.Errorf("%s, cluster config %s: %w", r.to.role, kafkaconfig.RegistryIDGaps, err)
	}
	return nil
}
