package pages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/console/search"
)

// topicDetail returns the partitions of a topic with their leaders.
func (v *pageRequest) topicDetail(name string) (kadm.TopicDetail, error) {
	if err := checkTopic(name); err != nil {
		return kadm.TopicDetail{}, err
	}
	admin, err := v.admin()
	if err != nil {
		return kadm.TopicDetail{}, err
	}
	found, err := admin.ListTopicsWithInternal(v.ctx, name)
	topic := found[name]
	switch {
	case isForbidden(err), isForbidden(topic.Err):
		return topic, notForYou(name)
	case err != nil:
		return topic, err
	case errors.Is(topic.Err, kerr.UnknownTopicOrPartition), topic.Err == nil && len(topic.Partitions) == 0:
		return topic, notFound("There is no topic %s.", name)
	}
	return topic, topic.Err
}

func notForYou(topic string) error {
	return fmt.Errorf("you may not read the records of %s; that takes the right to read this topic: %w", topic,
		kerr.TopicAuthorizationFailed)
}

// find has the nodes that lead the partitions look for records, all at once, for one step. What a node does
// not answer for is left as it was, and found later.
func (v *pageRequest) find(query search.Query, topic kadm.TopicDetail) (search.Found, []search.Hit, error) {
	byLeader := map[int32][]search.Part{}
	all := search.Found{Decodes: true}
	query.Uncommitted = v.readsUncommitted()
	for _, part := range query.Parts {
		one, exists := topic.Partitions[part.Partition]
		switch {
		case !exists:
			return all, nil, notFound("%s has no partition %d.", topic.Topic, part.Partition)
		case one.Leader < 0:
			part.Problem = kerr.LeaderNotAvailable.Code
			all.Parts = append(all.Parts, part)
		default:
			byLeader[one.Leader] = append(byLeader[one.Leader], part)
		}
	}
	var mu sync.Mutex
	var asked sync.WaitGroup
	var problems []string
	for leader, parts := range byLeader {
		asked.Go(func() {
			own := query
			own.Parts = slices.Clone(parts)
			found, err := v.searchAt(leader, own)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				problems = append(problems, "Node "+strconv.Itoa(int(leader))+" does not search right now: "+err.Error())
				found = search.Found{Parts: parts, Decodes: true} // No record has been skipped.
			}
			all.Parts = append(all.Parts, found.Parts...)
			all.Decodes, all.Undecoded = all.Decodes && found.Decodes, cmp.Or(all.Undecoded, found.Undecoded)
			all.Unevaluated = cmp.Or(all.Unevaluated, found.Unevaluated)
			all.Bytes += found.Bytes
			all.Wait = max(all.Wait, found.Wait)
		})
	}
	asked.Wait()
	if v.ctx.Err() != nil {
		return all, nil, context.Cause(v.ctx)
	}
	slices.Sort(problems)
	for _, text := range problems {
		v.note(text)
	}
	slices.SortFunc(all.Parts, func(a, b search.Part) int { return int(a.Partition) - int(b.Partition) })
	hits := search.Order(all.Parts, query.Most, query.Newest)
	return all, hits, v.settleParts(topic.Topic, all.Parts)
}

// searchAt asks one node. It turns a panic into an error, so that the page names the node that is missing.
func (v *pageRequest) searchAt(node int32, query search.Query) (found search.Found, err error) {
	defer logPanic(&v.host.Log)
	err = errors.New("the search has failed; the log of this node says why") // A panic leaves this result.
	return v.host.Search(v.ctx, v.who, node, query)
}

// settleParts deals with what could not be read: a leader that has moved is found by the next step, and what
// has expired is left out.
func (v *pageRequest) settleParts(topic string, parts []search.Part) error {
	unread := map[int16][]string{} // partitions by error code
	for i := range parts {
		one := &parts[i]
		one.Hits = nil
		switch err := kerr.ErrorForCode(one.Problem); {
		case err == nil:
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			return notForYou(topic)
		case errors.Is(err, kerr.OffsetOutOfRange):
			admin, err := v.admin()
			if err != nil {
				return err
			}
			starts, err := admin.ListStartOffsets(v.ctx, topic)
			if err != nil {
				return err
			}
			if start, there := starts.Lookup(topic, one.Partition); there && start.Err == nil {
				one.From = max(one.From, start.Offset)
			}
		default:
			unread[one.Problem] = append(unread[one.Problem], strconv.Itoa(int(one.Partition)))
		}
		one.Problem = 0
	}
	for _, code := range slices.Sorted(maps.Keys(unread)) {
		v.note(whyUnread(code, strings.Join(unread[code], ", ")))
	}
	return nil
}

// whyUnread returns the note about partitions whose fetches were answered with an error code.
func whyUnread(code int16, partitions string) string {
	switch code {
	case kerr.LeaderNotAvailable.Code, kerr.NotLeaderForPartition.Code:
		return "The search waits for a leader of partition " + partitions + "."
	case kerr.KafkaStorageError.Code:
		return "Records of partition " + partitions + " are missing here: the leader cannot read its disk or " +
			"the bucket, and its log says why."
	}
	return "Records of partition " + partitions + " are missing here: " + kerr.ErrorForCode(code).Error()
}
