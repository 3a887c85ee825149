package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/storage/bucket"
)

// skipSchemaIDs makes the schema registry leave a gap before its next id. Clients and tiered records may have
// ids that no backup has, also if the backup knows no registry at all.
func (r *restore) skipSchemaIDs(ctx context.Context) (err error) {
	cause := fmt.Sprint("restore:", r.ownerNumber())
	if !r.whole {
		at := slices.IndexFunc(r.report.Topics, func(t *Topic) bool { return t.Name == image.SchemasTopic })
		if at < 0 {
			return nil
		}
		cause = "restore:" + image.TopicID(r.report.Topics[at].ID).String()
	}
	entries := []string{idgaps.Due(cause, idgaps.Size)} // The cluster's own config knows its earlier ids.
	if r.whole || r.ownership.Cluster != r.Env.Image().ClusterID() {
		if entries, err = r.inheritedGaps(ctx, cause); err != nil {
			return fmt.Errorf("skip the schema ids of the old cluster: %w", err)
		}
	}
	skip := controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{
		{Name: kafkaconfig.RegistryIDGaps, Operation: controller.Append, Value: strings.Join(entries, ",")},
	}}
	return r.apply(ctx, "skipping schema ids", []change{{what: "the gap before new schema ids", request: skip}})
}

// inheritedGaps starts from the newest backup, whichever is restored. It leaves room for each cluster that
// has owned the bucket since, because such a cluster may have given out ids and never written a backup.
func (r *restore) inheritedGaps(ctx context.Context, cause string) ([]string, error) {
	all, err := r.Store.list(ctx, r.ownership)
	if err != nil {
		return nil, err
	}
	value, writer := "", uint32(1)
	for _, backup := range all {
		m, err := r.Store.open(ctx, backup)
		if err == nil {
			value, writer = m.Defaults[kafkaconfig.RegistryIDGaps], backup.name.Owner
			break
		}
		if !isUnusable(err) {
			return nil, err
		}
	}
	clusters := int64(r.ownerNumber()) - int64(writer)
	return idgaps.Parse(value).Successor(cause, max(clusters, 1)), nil
}

// isUnusable reports whether a backup cannot be read by this version, however often that is tried.
func isUnusable(err error) bool {
	return errors.Is(err, manifest.ErrDamaged) || errors.Is(err, manifest.ErrNewer) ||
		errors.Is(err, bucket.ErrMissing)
}
