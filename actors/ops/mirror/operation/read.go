package operation

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/internal/requests"
)

// readBytes is the size of the response to api.Read, except for a larger batch.
const readBytes = 2 << 20

// reading is the work for api.Read.
type reading struct {
	*Actor
	request api.Read
	records api.Records
}

func (w *reading) run(c *kit.Context, done steps.Done) {
	if err := validateSource(&w.request.Mirror); err != nil {
		done(c, err)
		return
	}
	source := site.Source{Connections: w.options.Reader, ClusterID: w.request.Mirror.Cluster}
	place := site.Place{Topic: w.request.Topic, Partition: w.request.Partition}
	source.Survey(c, []string{place.Topic}, false, func(c *kit.Context, survey *site.Survey, err error) {
		if err == nil {
			var leader string
			if leader, err = leaderOf(survey.Topics[place.Topic], place); err == nil {
				w.read(c, source, leader, place, done)
				return
			}
		}
		done(c, fmt.Errorf("%s at the source: %w", place, err))
	})
}

func leaderOf(topic *site.Topic, place site.Place) (string, error) {
	if err := topic.CheckOriginalOf(nil); err != nil {
		return "", err
	}
	if place.Partition < 0 || int(place.Partition) >= len(topic.Leaders) ||
		topic.Leaders[place.Partition] == "" {
		return "", site.ErrNoLeader
	}
	return topic.Leaders[place.Partition], nil
}

func (w *reading) read(c *kit.Context, source site.Source, leader string, place site.Place, done steps.Done) {
	places, starts, ends := []site.Place{place}, site.Offsets{}, site.Offsets{}
	steps.Together(source.MeasureAt(leader, places, site.LogStart, starts),
		source.MeasureAt(leader, places, site.LastStable, ends))(c, func(c *kit.Context, _ error) {
		start, stable := starts.Of(place), ends.Of(place)
		w.records.Start, w.records.Stable = start.At, stable.At
		if err := cmp.Or(start.Err, stable.Err); err != nil {
			done(c, fmt.Errorf("%s at the source: %w", place, err))
		} else if w.request.Offset < start.At || w.request.Offset >= stable.At {
			done(c, nil)
		} else {
			w.fetch(c, source, leader, place, done)
		}
	})
}

func (w *reading) fetch(c *kit.Context, source site.Source, leader string, place site.Place, done steps.Done,
) {
	request, topic := kmsg.NewPtrFetchRequest(), requests.Topic{Name: place.Topic}
	request.IsolationLevel = requests.ReadCommitted
	request.MaxBytes, request.MinBytes, request.MaxWaitMillis = readBytes, 1, 500
	asked := requests.AddFetched(request, topic, place.Partition, int64(w.request.Offset), readBytes)
	if w.request.OneBatch {
		asked.PartitionMaxBytes = 1
	}
	call := site.FetchVersions(kafkaclient.Call{Address: leader, Request: request}, false)
	site.Send(c, source, call, func(c *kit.Context, response *kmsg.FetchResponse, err error) {
		for i := 0; err == nil && i < len(response.Topics); i++ {
			for _, fetched := range response.Topics[i].Partitions {
				err = kafkaclient.ErrorOf(fetched.ErrorCode, nil)
				w.records.Batches, w.records.Aborted = fetched.RecordBatches, fetched.AbortedTransactions
			}
		}
		if err != nil {
			err = fmt.Errorf("%s at the source: %w", place, err)
		}
		done(c, err)
	})
}
