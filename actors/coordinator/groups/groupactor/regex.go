package groupactor

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/protocol"
)

// regexes holds the regex subscriptions of a group and their matching topics.
//
// Invariant: asked has the expressions that the expressions actor was asked to follow and not told to leave;
// matches and parked have no others.
type regexes struct {
	asked   map[string]bool
	matches map[string][]string // topics, once they are known
	parked  map[string][]queued // heartbeats that wait for them

	follows, leaves []string // to be sent
}

// regexChanged is the internal event that the matches of a regular expression have changed.
type regexChanged struct{}

// expressionIn returns the regular expression of a consumer group heartbeat, or "" if the request has none.
func expressionIn(body any) string {
	r, is := body.(*kmsg.ConsumerGroupHeartbeatRequest)
	if !is || r.MemberEpoch < 0 || r.SubscribedTopicRegex == nil {
		return ""
	}
	return *r.SubscribedTopicRegex
}

// topics returns the group's view of the cluster's topics.
func (c *core) topics() topics { return topics{c.settings.Image(), c.regexes.matches} }

// knows reports whether the matches of an expression are known.
func (c *core) knows(expression string) bool {
	_, known := c.regexes.matches[expression]
	return known || c.consumerGroup() != nil && c.consumerGroup().Knows(expression)
}

// park makes a request wait until the matches of its expression are known.
func (c *core) park(expression string, q queued) {
	if c.regexes.parked == nil {
		c.regexes.parked = map[string][]queued{}
	}
	c.regexes.parked[expression] = append(c.regexes.parked[expression], q)
	c.regexes.want(expression)
}

// want queues a subscription to an expression's matches, unless there is one already.
func (s *regexes) want(expression string) {
	if s.asked[expression] {
		return
	}
	if s.asked == nil {
		s.asked, s.matches = map[string]bool{}, map[string][]string{}
	}
	s.asked[expression] = true
	s.follows = append(s.follows, expression)
}

// followAll asks for the expressions that members have. Those of a group that was read from the log, or of
// a batch that was undone, may not have been asked for.
func (c *core) followAll() {
	if c.consumerGroup() == nil {
		return
	}
	for _, expression := range c.consumerGroup().Expressions() {
		c.regexes.want(expression)
	}
}

// refollowRegexes asks for all expressions again. The old matches stay valid until there is an answer.
func (c *core) refollowRegexes() {
	c.regexes.follows = slices.Sorted(maps.Keys(c.regexes.asked))
}

// matched stores the matches of an expression and resumes the heartbeats that waited for them. If the
// expression is invalid, it fails them with err.
func (c *core) matched(now time.Time, expression string, found []string, err error) {
	if !c.regexes.asked[expression] {
		return // it was left meanwhile
	}
	waiting := c.regexes.parked[expression]
	delete(c.regexes.parked, expression)
	if err != nil {
		delete(c.regexes.asked, expression)
		for _, q := range waiting {
			c.answer(q.ticket, protocol.None, consumer.Refused(err))
		}
		return
	}
	c.regexes.matches[expression], c.size.isStale = found, true
	// Only now is it known how many partitions the heartbeats subscribe to.
	waiting = slices.DeleteFunc(waiting, func(q queued) bool { return !c.admit(q) })
	if len(waiting) == 0 {
		waiting = []queued{{body: regexChanged{}}}
	}
	c.epochBased.queue = append(c.epochBased.queue, waiting...)
	c.drainQueue(now)
	c.regexes.leave(c.wanted())
}

// regexChanged makes the group check the matches of its expressions.
func (c *core) regexChanged(now time.Time) {
	if c.consumerGroup() != nil {
		c.consumerGroup().Refresh(now, c.topics())
	}
}

// wanted returns the expressions that members or waiting requests use.
func (c *core) wanted() map[string]bool {
	wanted := map[string]bool{}
	if c.consumerGroup() != nil {
		for _, expression := range c.consumerGroup().Expressions() {
			wanted[expression] = true
		}
	}
	for expression := range c.regexes.parked {
		wanted[expression] = true
	}
	for _, q := range c.epochBased.queue {
		wanted[expressionIn(q.body)] = true
	}
	return wanted
}

// leave unsubscribes from all expressions that are not wanted. It runs whenever matches arrive, so the number
// of expressions stays bounded by the number of members.
func (s *regexes) leave(wanted map[string]bool) {
	for _, expression := range slices.Sorted(maps.Keys(s.asked)) {
		if wanted[expression] {
			continue
		}
		delete(s.asked, expression)
		delete(s.matches, expression)
		if at := slices.Index(s.follows, expression); at >= 0 {
			s.follows = slices.Delete(s.follows, at, at+1) // it was not asked for yet
		} else {
			s.leaves = append(s.leaves, expression)
		}
	}
}

// take returns which expressions are to be left, and which to be followed after that.
func (s *regexes) take() (leaves, follows []string) {
	leaves, follows = s.leaves, s.follows
	s.leaves, s.follows = nil, nil
	return leaves, follows
}
