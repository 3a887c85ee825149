package refetch

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// surveyToken is the bit that marks the tokens of a survey's calls.
const surveyToken = 1 << 63

// surveyMethod asks another replica a question: a request, followed by what its version calls for.
var surveyMethod = link.Method[[]byte, []byte]{
	Service: link.ServiceRefetch, Timeout: callTimeout,
	Request: link.Bytes, Response: link.Bytes,
}

// localReplica is a log on this node.
type localReplica struct {
	shard *shard.Shard
	group wal.GroupID
}

// survey asks all other replicas of a partition one question.
type survey struct {
	token   uint64 // of the first call; the others follow it
	begun   time.Time
	answers []answer
	pending int
	decide  func(*kit.Context, []answer)
}

type answer struct {
	node int32
	body []byte
	err  error
}

var errNoAnswer = errors.New("it is down, or has not answered")

// surveys are made one at a time, beside the repairs.
type surveys struct {
	current    *survey
	due        []func(*kit.Context) // Each may begin a survey.
	lastToken  uint64
	rounds     map[*partitionlog.Doubt]int // see confirmRounds
	disputes   map[localReplica]dispute
	repeats    map[localReplica]time.Time // when the next comparison of a digest is due
	unanswered map[localReplica]int       // see maxUnanswered
}

// tickSurveys ends a survey whose answers are lost, and lists the next ones. It reports whether any log is
// in doubt.
func (a *actor) tickSurveys(c *kit.Context) (hasDoubts bool) {
	s := &a.surveys
	if s.current != nil && c.Now().Sub(s.current.begun).Abs() > 2*callTimeout {
		a.endSurvey(c)
	}
	if s.current != nil {
		return true
	}
	known := s.rounds
	s.rounds = map[*partitionlog.Doubt]int{}
	for _, on := range a.options.Shards.Working() {
		for _, d := range on.Shared.Doubts() {
			if hasDoubts = true; d.IsGivenUp {
				s.rounds[d] = known[d]
				s.due = append(s.due, func(c *kit.Context) { a.askForRecords(c, on, d) })
			}
		}
		a.listComparisons(c, on)
	}
	a.nextSurvey(c)
	return hasDoubts || s.current != nil || len(s.unanswered) > 0
}

func (a *actor) nextSurvey(c *kit.Context) {
	for s := &a.surveys; s.current == nil && len(s.due) > 0; {
		begin := s.due[0]
		s.due = s.due[1:]
		begin(c)
	}
}

// ask begins a survey. decide gets an answer or an error for each other replica.
func (a *actor) ask(c *kit.Context, r request, rest []byte, decide func(*kit.Context, []answer)) {
	s := &survey{token: a.surveys.lastToken + 1, begun: c.Now(), decide: decide}
	for _, node := range a.otherReplicas(r.Topic, r.Partition) {
		a.surveys.lastToken++
		if s.answers = append(s.answers, answer{node: node, err: errNoAnswer}); a.options.Peers.Alive(node) {
			s.pending++
			surveyMethod.Send(a.options.Peers, node, append(r.encode(), rest...), c.Self(), a.surveys.lastToken)
		}
	}
	if a.surveys.current = s; s.pending == 0 {
		a.surveys.current = nil
		decide(c, s.answers)
	}
}

func (a *actor) onAnswer(c *kit.Context, m link.Returned) {
	s := a.surveys.current
	if s == nil || m.Token-s.token >= uint64(len(s.answers)) {
		return
	}
	body, err := surveyMethod.Result(m)
	answered := &s.answers[m.Token-s.token]
	answered.body, answered.err = slices.Clone(body), err
	if s.pending--; s.pending == 0 {
		a.endSurvey(c)
	}
}

func (a *actor) endSurvey(c *kit.Context) {
	s := a.surveys.current
	a.surveys.current = nil
	s.decide(c, s.answers)
	a.nextSurvey(c)
}

func (a *actor) onIncoming(c *kit.Context, m link.Incoming) {
	if len(m.Body) == 0 || m.Body[0] <= versionCompaction {
		readMethod.Serve(m, a.serve)
		return
	}
	surveyMethod.Serve(m, func(body []byte) ([]byte, error) {
		var r request
		n, err := binary.Decode(body, binary.BigEndian, &r)
		switch {
		case err != nil:
		case r.Version == versionRecords:
			return a.serveRecords(r)
		case r.Version == versionDigest:
			return a.serveDigest(c, r, body[n:])
		}
		return nil, errRequest
	})
}
