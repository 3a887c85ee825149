package sim

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// A simulated node takes no cuts, since that needs goroutines. The simulation sees all logs at one moment, so
// it takes them instead. TestStandby of package restore has the real ones.

// maybeAddCut replaces the refusal in a node's response to the request for a cut.
func (s *mirrorSite) maybeAddCut(request kmsg.Request, response kmsg.Response) {
	var asked cuts.Request
	described, is := request.(*kmsg.DescribeClusterRequest)
	if !is || !admintag.CutTag.Read(&described.UnknownTags, &asked) {
		return
	}
	cut, err := s.takeCut()
	answer := cuts.Response{Cut: cut}
	if err != nil {
		answer = cuts.Response{Error: err.Error()}
	}
	admintag.CutTag.Set(&response.(*kmsg.DescribeClusterResponse).UnknownTags, &answer)
}

func (s *mirrorSite) takeCut() (cuts.Cut, error) {
	s.readLogs()
	cut, group := cuts.Cut{Topics: map[string]cuts.Topic{}}, cuts.Group{Name: []byte(s.consumer.key)}
	samples, ends := s.sampleLeaders(), map[history.Place]int64{}
	for _, place := range s.places {
		sample, found := samples[place]
		if !found {
			return cut, fmt.Errorf("%s has no leader", nameOf(place))
		}
		topic := s.image.Topic(place.Topic)
		cut.Topics[topic.Name] = cuts.Topic{
			ID: topic.ID.String(), Compacted: topic.Name == compactedTopic,
			Copied:     image.HasSource(topic) || topic.Copy.InDrill(),
			Partitions: append(cut.Topics[topic.Name].Partitions, sample),
		}
		if offset, found := s.consumer.acked[place]; found {
			group.Offsets = append(group.Offsets,
				cuts.Offset{Topic: place.Topic, Partition: place.Partition, Offset: offset})
		}
		ends[place] = int64(sample.End)
	}
	if s.splitTransaction(ends) != nil {
		return cut, errors.New("the markers of a transaction are being written")
	}
	if len(group.Offsets) > 0 {
		cut.Groups = []cuts.Group{group}
	}
	return cut, nil
}

// sampleLeaders returns the partitions whose leader has all that any replica has applied or acknowledged.
func (s *mirrorSite) sampleLeaders() map[history.Place]cuts.Partition {
	samples := map[history.Place]cuts.Partition{}
	s.eachReplica(func(place history.Place, r *partition.Replica) {
		log, view := s.logOf(place), r.View()
		if _, lacks := log.lacks(log.acks, s.scheduler.now, int64(view.End())); lacks ||
			!r.Leadership().Ready || int64(view.End()) < log.end || r.Log() == nil {
			return
		}
		sample := cuts.Partition{
			Start: view.Start(), End: view.End(),
			Epoch: int32(r.Leadership().Epoch), Mapped: r.Log().CompactionState().Mapped,
		}
		view.EachOpen(func(producer int64, first protocol.Offset) {
			sample.Open = append(sample.Open, image.OpenTransaction{Producer: producer, First: first})
		})
		samples[place] = sample
	})
	return samples
}

// splitTransaction returns a transaction of which the logs have only a part committed before some ends, or
// nil. Deleted records do not count.
func (s *mirrorSite) splitTransaction(ends map[history.Place]int64) *history.Transaction {
	committed := map[string]bool{}
	for _, place := range s.places {
		cells, open := s.logOf(place).cells, map[int64][]string{}
		for offset := s.pair.trimmed[place]; offset < min(ends[place], int64(len(cells))); offset++ {
			switch c := cells[offset]; {
			case c.value == commitValue, c.value == abortValue:
				for _, value := range open[c.producer] {
					committed[value] = c.value == commitValue
				}
				delete(open, c.producer)
			case strings.HasPrefix(c.value, "transactional"):
				open[c.producer] = append(open[c.producer], c.value)
			}
		}
	}
	for _, one := range s.ledger.transactions[s.pair.firstWhole:] {
		has, lacks := false, false
		for _, write := range one.Writes {
			isCommitted := committed[write.Value.String()]
			has, lacks = has || isCommitted, lacks || !isCommitted && write.Offset >= s.pair.trimmed[write.Place]
		}
		if has && lacks {
			return one
		}
	}
	return nil
}
