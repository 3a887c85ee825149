package topics

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// tiers says where the records of a partition with tiered storage are. What is unknown is nil.
type tiers struct {
	LocalStart  *int64 `json:"local_start"`  // older records are only in the bucket
	UploadedEnd *int64 `json:"uploaded_end"` // the first record that is not in the bucket
}

// isTiered reports whether the configs of a topic give it tiered storage.
func isTiered(settings []Config) bool {
	return slices.ContainsFunc(settings, func(one Config) bool {
		return one.Key == "remote.storage.enable" && strings.EqualFold(strings.TrimSpace(one.Value), "true")
	})
}

// addTiers fills in the tiers of the topics that have some. The error says why some are unknown: Kafka tells
// the local start since 3.5, and how far uploads are since 3.9 (KIP-405, KIP-1005).
func addTiers(ctx context.Context, client *kadm.Client, topics []Summary, configs map[string][]Config) error {
	var names []string
	for i := range topics {
		if isTiered(configs[topics[i].Name]) {
			names = append(names, topics[i].Name)
		}
	}
	if len(names) == 0 {
		return nil // no names would mean all topics
	}
	local, noLocal := client.ListLocalLogStartOffsets(ctx, names...)
	uploaded, noUploaded := client.ListLatestRemoteOffsets(ctx, names...)
	for i := range topics {
		one := &topics[i]
		if !isTiered(configs[one.Name]) {
			continue
		}
		for at := range one.details {
			p := &one.details[at]
			p.Tiers = &tiers{offset(local, one.Name, p.Partition), uploadedEnd(uploaded, one.Name, p)}
		}
	}
	return errors.Join(noLocal, noUploaded)
}

// uploadedEnd turns the last uploaded offset, which is -1 if there is none, into an end like that of the
// partition.
func uploadedEnd(listed kadm.ListedOffsets, topic string, p *Partition) *int64 {
	last, found := listed.Lookup(topic, p.Partition)
	if !found || last.Err != nil || p.Start == nil {
		return nil
	}
	return new(max(last.Offset+1, *p.Start))
}
