package groups

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	// rebalanceWindow holds several rounds of a member that exceeds the default max.poll.interval.ms.
	rebalanceWindow = 30 * time.Minute
	// minReturns is how often members must have come back before rebalances count as repeated. Members that
	// merely start or stop do not come back.
	minReturns = 2
	// minCalm is the shortest time without a rebalance after which a group counts as settled.
	minCalm = 30 * time.Second
)

// checkRebalances looks for a rebalance that does not end, and for rebalances that repeat.
func (d *diagnosis) checkRebalances() {
	if d.history == nil {
		return
	}
	causes := slices.DeleteFunc(slices.Clone(d.history.Rebalances), func(r evidence.Rebalance) bool {
		return r.Age > rebalanceWindow
	})
	waited := d.history.Observed
	if len(causes) > 0 {
		last := causes[len(causes)-1]
		first := slices.IndexFunc(causes, func(r evidence.Rebalance) bool { return r.Epoch == last.Epoch })
		waited = causes[first].Age
		d.checkRepetition(causes)
	}
	if waited < minPatience {
		return
	}
	for _, member := range d.history.Awaited {
		d.hindered[member.ID] = true
		d.add(Reason{
			Kind: SlowRebalance, Summary: "A rebalance waits for " + who(member) + ".",
			Clients: []evidence.Member{member},
			Advice: "It is busy or blocked between two polls, or has died. Restart it, or wait until a timeout " +
				"removes it (max.poll.interval.ms, session.timeout.ms).",
		}, nil, "the rebalance began "+roughly(waited)+" ago")
	}
}

func (d *diagnosis) checkRepetition(causes []evidence.Rebalance) {
	var returns []time.Duration // their ages
	epochs, byClient, last := map[int32]bool{}, map[evidence.Client]int{}, causes[len(causes)-1]
	for i, r := range causes {
		epochs[r.Epoch] = true
		byClient[r.Client]++
		if i > 0 && isReturn(causes[i-1].Cause, r.Cause) {
			returns = append(returns, r.Age)
		}
	}
	if len(returns) < minReturns {
		return
	}
	period := returns[len(returns)-2] - returns[len(returns)-1]
	if last.Age > max(minCalm, 2*period) || last.Age >= minPatience && d.advancedWithin(minPatience) ||
		replacesEachOnce(causes) && d.advancedWithin(max(minPatience, returns[0])) {
		return
	}
	worst := last
	for _, r := range slices.Backward(causes) {
		if byClient[r.Client] > byClient[worst.Client] {
			worst = r
		}
	}
	reason := Reason{
		Kind: Rebalances, Clients: []evidence.Member{worst.Member}, Advice: rebalanceAdvice(causes, worst.Client),
		Summary: fmt.Sprintf("The group rebalances repeatedly: %s in %s, most of all because of %s.",
			show.Counted(len(epochs), "time", "times"), roughly(causes[0].Age),
			who(evidence.Member{Client: worst.Client})),
	}
	for _, r := range slices.Backward(causes) {
		d.add(reason, nil, describeCause(r))
	}
}

// isReturn reports whether a cause shows a member coming back. One rejoin after another cause does not: it is
// the second half of a cooperative rebalance (KIP-429).
func isReturn(before, cause evidence.Cause) bool {
	if cause == evidence.Joined {
		return before != evidence.Joined && before != evidence.Rejoined
	}
	return cause == evidence.Rejoined && before == evidence.Rejoined
}

// replacesEachOnce reports whether the causes are those of a rolling deployment: no member that has come in
// place of another drops out again, and none rejoins repeatedly.
func replacesEachOnce(causes []evidence.Rebalance) bool {
	successors := map[evidence.Member]bool{}
	for i, r := range causes {
		returned := i > 0 && isReturn(causes[i-1].Cause, r.Cause)
		switch {
		case r.Cause == evidence.Joined:
			successors[r.Member] = returned
		case returned, r.Cause != evidence.Rejoined && successors[r.Member]:
			return false
		}
	}
	return true
}

// rebalanceAdvice says what to do about the last way in which a client has dropped out.
func rebalanceAdvice(causes []evidence.Rebalance, client evidence.Client) string {
	for _, r := range slices.Backward(causes) {
		switch {
		case r.Client != client:
		case r.Cause == evidence.SessionTimeout:
			return "Its heartbeats stop. Look for crashes, long pauses and network faults there, " +
				"or raise the session timeout."
		case r.Cause == evidence.RebalanceTimeout:
			return "It takes too long between two polls. Lower max.poll.records, or raise max.poll.interval.ms."
		case r.Cause == evidence.Left:
			return "It restarts, creates a consumer for each task, or exceeds max.poll.interval.ms; its log " +
				"says which. With a group.instance.id, a restart causes no rebalance."
		}
	}
	return "It keeps changing its subscription or asking for a rebalance. Look at its log."
}

var causePhrases = map[evidence.Cause]string{
	evidence.Joined:           "joined",
	evidence.Rejoined:         "joined again",
	evidence.Left:             "left",
	evidence.SessionTimeout:   "was removed after its session timeout",
	evidence.RebalanceTimeout: "was removed after the rebalance timeout",
}

func describeCause(r evidence.Rebalance) string {
	text := fmt.Sprintf("%s ago, %s %s", roughly(r.Age), who(r.Member),
		cmp.Or(causePhrases[r.Cause], show.Text(string(r.Cause))))
	if r.Reason != "" {
		text += `: "` + show.Text(r.Reason) + `"`
	}
	return text
}
