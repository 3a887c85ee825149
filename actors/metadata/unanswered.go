package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// A change gets no answer if the controller stalls while its link stays up, if an actor on the way is
// replaced, or if a message is lost. Its caller should not have to wait for the deadline then. A busy
// controller is told apart by its progress: it answers the oldest change, or its log has entries to apply.
const (
	// deposedTicks is how many ticks the controller of an earlier term has for its answers.
	deposedTicks = 2
	// silentTicks is how many ticks the oldest change may stay unanswered while the log is idle.
	silentTicks = 5
)

// attempt is the sending of a change to the local group or to another node.
type attempt struct {
	change  *proposal
	term    uint64 // 0 if no controller was known
	lengthy bool   // The receiver may wait for other things than the log.
	ticks   int
	deposed int // ticks since a later term began
}

// attempts has the unanswered attempts, oldest first.
//
// Invariant: an attempt counts only while its change is open and points to it.
type attempts struct {
	list   []*attempt
	oldest *attempt // of those that are not lengthy
	silent int      // ticks for which it has been the oldest
}

// add records that a change is sent in a term.
func (s *attempts) add(change *proposal, term uint64, forwarded bool) {
	_, unregisters := change.request.(controller.UnregisterBroker)
	lengthy := unregisters || replaces(change.request)
	change.attempt = &attempt{change: change, term: term, lengthy: forwarded && lengthy}
	s.list = append(s.list, change.attempt)
}

// review returns the changes for which no answer will come. It is called at each tick.
func (s *attempts) review(changes *proposals, term uint64, logIsIdle func() bool) (unanswered []*proposal) {
	s.list = slices.DeleteFunc(s.list, func(sent *attempt) bool {
		_, open := changes.open.Get(sent.change.token)
		return !open || sent.change.attempt != sent
	})
	var oldest *attempt
	if at := slices.IndexFunc(s.list, func(sent *attempt) bool { return !sent.lengthy }); at >= 0 {
		oldest = s.list[at]
	}
	if s.silent++; oldest != s.oldest {
		s.oldest, s.silent = oldest, 1
	}
	lost := oldest != nil && s.silent >= silentTicks && logIsIdle()
	for _, sent := range s.list {
		if sent.ticks++; sent.term != 0 && sent.term < term {
			sent.deposed++
		}
		if sent.deposed >= deposedTicks || lost && !sent.lengthy && sent.ticks >= silentTicks {
			unanswered = append(unanswered, sent.change)
		}
	}
	return unanswered
}

// abandon repeats a change whose outcome is unknown, if it cannot be made twice, and fails it otherwise.
func (a *Actor) abandon(c *kit.Context, change *proposal) {
	if _, open := a.proposals.open.Take(change.token); !open {
		return
	}
	a.members.endRemoval(c, a.logState, change.token)
	change.token, change.attempt = a.proposals.take(), nil // A late answer does not count for the next attempt.
	if _, creates := change.request.(controller.CreateTopic); creates && change.purpose == forCaller {
		change.doubtful = true
		a.retry(c, change)
		return
	}
	a.onCallFailed(c, change, errLostLeadership)
}
