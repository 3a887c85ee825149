package site

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// FindTransactions returns the step that notes whether partitions have copied a transaction, or remember
// the producer of one. A partition whose leader does not tell gets no entry. The step never fails.
func (l Local) FindTransactions(places []Place, found map[Place]bool) steps.Step {
	ends, remembers := Offsets{}, map[Place]bool{}
	measure := func(c *kit.Context, done steps.Done) { l.Measure(places, ends)(c, done) }
	return steps.InOrder(l.findTransactionalProducers(places, remembers), measure,
		steps.Now(func(*kit.Context) error {
			for place, has := range remembers {
				if here := ends.Of(place); here.Err == nil && here.Copy != nil {
					found[place] = has || here.Copy.State.Transactional
				}
			}
			return nil
		}))
}

func (l Local) findTransactionalProducers(places []Place, found map[Place]bool) steps.Step {
	isTransactional := func(p kmsg.DescribeProducersResponseTopicPartitionActiveProducer) bool {
		return p.CoordinatorEpoch >= 0 || p.CurrentTxnStartOffset >= 0
	}
	return func(c *kit.Context, done steps.Done) {
		led := l.byLeader(places)
		steps.Each(slices.Sorted(maps.Keys(led)), Parallel, func(c *kit.Context, node int32, done steps.Done) {
			request := kmsg.NewPtrDescribeProducersRequest()
			for _, place := range led[node] {
				request.Topics = append(request.Topics,
					kmsg.DescribeProducersRequestTopic{Topic: place.Topic, Partitions: []int32{place.Partition}})
			}
			AskBroker(c, l, node, request, func(c *kit.Context, r *kmsg.DescribeProducersResponse, err error) {
				for i := 0; err == nil && i < len(r.Topics); i++ {
					for _, p := range r.Topics[i].Partitions {
						if p.ErrorCode == 0 {
							found[Place{r.Topics[i].Topic, p.Partition}] = slices.ContainsFunc(p.ActiveProducers, isTransactional)
						}
					}
				}
				done(c, nil)
			})
		})(c, done)
	}
}
