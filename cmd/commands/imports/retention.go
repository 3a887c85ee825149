package imports

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

const unlimited = math.MaxInt64

// limit returns retention.ms or retention.bytes as it applies under the effective configs of a topic.
func limit(configs map[string]string, key string) int64 {
	value, err := strconv.ParseInt(strings.TrimSpace(configs[key]), 10, 64)
	if err != nil || value < 0 || !strings.Contains(configs[policy], "delete") {
		return unlimited
	}
	return value
}

// isCompacted reports whether a topic may lose records whose key has a newer one.
func isCompacted(configs map[string]string) bool { return strings.Contains(configs[policy], "compact") }

// mayCompact reports whether the source compacts the topic, or does not tell its configs.
func (w *work) mayCompact() bool { return w.source.err != nil || isCompacted(w.source.Effective) }

// exceeds reports whether the partition of the source may be larger than retention.bytes.
func (p *part) exceeds(bytes int64) bool {
	return bytes != unlimited && p.there.start < p.there.stable && (p.size == nil || *p.size > bytes)
}

// checkRetention is for a topic whose configs are not copied. It refuses the topic if a default of the new
// cluster would at once delete records that the source keeps. A limit that the operator has set for the
// topic, or that no record has reached yet, gets a note.
func (r *run) checkRetention(ctx context.Context, one *work) error {
	here, there := rules.Merged(r.defaults, one.own), one.source.Effective
	for _, key := range []string{policy, retentionTime, retentionBytes} {
		stricter := limit(here, key) < limit(there, key)
		if key == policy {
			stricter = isCompacted(here) && !isCompacted(there)
		}
		if !stricter {
			continue
		}
		if _, chosen := r.destination(one).OperatorConfigs()[key]; !chosen {
			if reached, err := r.reaches(ctx, one, key, limit(here, key)); err != nil {
				return err
			} else if reached {
				return fmt.Errorf("%s=%s in the new cluster would delete records that the source keeps: copy the "+
					"configs too, or set %s for the topic there", key, here[key], key)
			}
		}
		r.note("With %s=%s, topic %s deletes records earlier than in the source.", key, here[key], one.Name)
	}
	return nil
}

// reaches reports whether a config with the given limit applies to records that the source has now.
func (r *run) reaches(ctx context.Context, one *work, key string, limit int64) (bool, error) {
	for i, p := range one.parts {
		at := topicPartition{one.Name, int32(i)}
		first, err := r.from.logReader(ctx, at, p.there.start, p.there.stable).Head()
		switch {
		case err != nil:
			return false, err
		case first == nil:
		case key == policy, key == retentionBytes && p.exceeds(limit),
			key == retentionTime && time.Now().UnixMilli()-first.MaxTimestamp() > limit:
			return true, nil
		}
	}
	return false, nil
}

// checkStart refuses a copy that has lost its first records while the source keeps them. Retention deletes
// whole segments, which differ between the clusters, so records that are past retention do not count.
func (r *run) checkStart(ctx context.Context, one *work, copy *log) error {
	age, bytes := limit(one.source.Effective, retentionTime), limit(one.source.Effective, retentionBytes)
	if here := rules.Merged(r.defaults, one.own); !r.wants(configsPart) {
		age, bytes = min(age, limit(here, retentionTime)), min(bytes, limit(here, retentionBytes))
	}
	for i, here := range copy.spans {
		p := &one.parts[i]
		if p.exceeds(bytes) {
			continue
		}
		at := topicPartition{one.Name, int32(i)}
		for b, err := range r.from.logReader(ctx, at, p.there.start, here.start).All {
			if err != nil {
				return err
			}
			if time.Now().UnixMilli()-b.MaxTimestamp() <= age {
				return fmt.Errorf("partition %d of the copy has lost the records before offset %d, and the source "+
					"keeps them from %d on: %s", i, here.start, p.there.start, importAgain)
			}
		}
	}
	return nil
}
