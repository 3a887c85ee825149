package groups

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

// diagnosis finds the reasons why one group does not advance. It is pure.
type diagnosis struct {
	*Group
	*observations
	reasons
	history   *evidence.History // nil if it is unknown
	commits   map[topicPartition]evidence.Commit
	pending   map[topicPartition]*evidence.PendingCommit
	owners    map[topicPartition][]evidence.Member
	readers   []evidence.Member // the members, or else the clients that may assign partitions themselves
	advancing map[evidence.Member]bool
	hindered  map[string]bool // ids of clients for which a reason is known that is not about a partition
	stalled   bool            // Some partition has not advanced for longer than its patience.
	read      bool            // Some partition is being fetched.

	fetchedBy map[topicPartition]*memberFetch // what fetchOf has found
}

// diagnose sets the reasons of a group whose lag has been summed up, and says what could not be checked.
func (g *Group) diagnose(seen *observations) {
	d := newDiagnosis(g, seen)
	var waiting []*Position
	for _, p := range g.Positions {
		switch {
		case p.leaderless:
			d.add(Reason{
				Kind: NoLeader, Summary: "A partition has no leader, so nobody can read it.",
				Advice: "Start the nodes that hold its replicas; chronik-server topic show " +
					"and chronik-server cluster status name them.",
			}, p, "no leader")
		case p.Lag == nil || d.checkRange(p):
		case p.hasUnread():
			waiting = append(waiting, p)
			d.stalled, d.read = d.stalled || d.isStalled(p), d.read || d.fetchOf(p).active()
		}
	}
	if !g.caughtUp() {
		d.checkGroupDenials()
		d.checkQuotas(waiting)
		d.checkRebalances()
		g.Unchecked = d.unchecked()
	}
	for _, p := range waiting {
		_ = d.checkTopicDenials(p) || d.checkTransactions(p) || d.checkFetchError(p) || d.checkReader(p)
	}
	g.Reasons = d.sorted()
}

func newDiagnosis(g *Group, seen *observations) *diagnosis {
	d := &diagnosis{
		Group: g, observations: seen, history: seen.histories[g.Name], readers: g.readers(seen),
		commits: map[topicPartition]evidence.Commit{}, owners: map[topicPartition][]evidence.Member{},
		advancing: map[evidence.Member]bool{}, hindered: map[string]bool{},
		fetchedBy: map[topicPartition]*memberFetch{},
	}
	for _, member := range g.Members {
		for topic, numbers := range member.Partitions {
			for _, number := range numbers {
				at := topicPartition{topic, number}
				d.owners[at] = append(d.owners[at], member.identify())
			}
		}
	}
	history := valueOr(d.history, evidence.History{})
	d.pending = overdueCommits(history.Pending)
	for _, commit := range history.Commits {
		at := topicPartition{commit.Topic, commit.Partition.Partition}
		d.commits[at] = commit
		if owners := d.owners[at]; len(owners) == 1 && commit.Still < patienceFor(commit) {
			d.advancing[owners[0]] = true
		}
	}
	return d
}

func (m Member) identify() evidence.Member {
	return evidence.Member{Name: evidence.Clip(m.Name()), Client: evidence.NewClient(m.Client, m.Host)}
}

// readers returns the members of a group or, if it has none, the clients that have used its offsets.
func (g *Group) readers(seen *observations) (readers []evidence.Member) {
	for _, member := range g.Members {
		readers = append(readers, member.identify())
	}
	history := seen.histories[g.Name]
	if len(readers) > 0 || history == nil {
		return readers
	}
	clients, added := slices.Clone(history.NonMembers), map[evidence.Client]bool{}
	for _, commit := range history.Commits {
		if commit.By != nil {
			clients = append(clients, *commit.By)
		}
	}
	for _, client := range clients {
		if !added[client] && !slices.Contains(seen.adminIDs, client.ID) {
			readers, added[client] = append(readers, evidence.Member{Client: client}), true
		}
	}
	return readers
}

// caughtUp reports whether the group is known to have partitions, and no record to read in any of them.
func (g *Group) caughtUp() bool {
	return g.Lag != nil && !g.LagAtLeast && (*g.Lag == 0 || g.NothingToRead)
}

func (p *Position) hasUnread() bool { return valueOr(p.Lag, 0) > 0 && !p.NothingToRead }

func (p *Position) key() topicPartition { return topicPartition{p.Topic, p.Partition} }

// checkRange reports whether an offset out of range is the reason in a partition.
func (d *diagnosis) checkRange(p *Position) bool {
	fetch := d.fetchOf(p)
	if d.Type == shareType || fetch.active() && fetch.Served {
		return false // The consumer has reset its offset. A share group follows the log start by itself.
	}
	offset, subject := valueOr(p.Offset, *p.Start), "the committed offset"
	failed := fetch != nil && fetch.Code == kerr.OffsetOutOfRange.Code
	if failed && (fetch.Offset < *p.Start || fetch.Offset > *p.End) {
		offset, subject = fetch.Offset, who(fetch.member)+" fails to fetch, since offset"
	} else if offset == *p.Start-1 && *p.Lag == 0 {
		return false // An idle group stays before the marker of the last transaction.
	}
	reason := Reason{
		Kind: OffsetOutOfRange, Summary: "An offset is out of range.",
		Advice: "A consumer with auto.offset.reset=none fails here, and any other jumps to the start or the end. " +
			"To choose, stop the consumers and run: chronik-server group seek " + argument(d.Name, "GROUP") +
			" --topic TOPIC:PARTITION --to start",
	}
	switch {
	case offset < *p.Start:
		d.add(reason, p, fmt.Sprintf("%s %d is below the log start %d; the records between were deleted",
			subject, offset, *p.Start))
	case offset > *p.End:
		d.add(reason, p, fmt.Sprintf("%s %d is beyond the log end %d", subject, offset, *p.End))
	default:
		return false
	}
	if len(d.Members) == 0 && fetch == nil && p.hasUnread() {
		d.checkReader(p)
	}
	return true
}

// checkFetchError reports whether a partition answers its reader with an error that a retry does not cure.
func (d *diagnosis) checkFetchError(p *Position) bool {
	fetch := d.fetchOf(p)
	if fetch == nil {
		return false
	}
	advice := "Look for \"cannot read partition\" in the log of that node."
	failure := kerr.TypedErrorForCode(fetch.Code)
	switch failure {
	case kerr.KafkaStorageError, kerr.CorruptMessage:
	case kerr.UnsupportedCompressionType:
		advice = "The topic is compressed with zstd. Upgrade the client."
	default:
		return false
	}
	d.add(Reason{
		Kind:    FetchError,
		Summary: fmt.Sprintf("The fetches of %s fail with %s.", who(fetch.member), failure.Message),
		Advice:  advice, Clients: []evidence.Member{fetch.member},
	}, p, fmt.Sprintf("at offset %d on node %d", fetch.Offset, fetch.node))
	return true
}

// checkReader looks for the reason in who reads a partition, and reports whether it has found one.
func (d *diagnosis) checkReader(p *Position) bool {
	fetch, owners := d.fetchOf(p), d.owners[p.key()]
	behind := show.Counted(*p.Lag, "offset", "offsets") + " behind"
	switch {
	case d.membersErr != nil:
		return false
	case len(d.Members) == 0 && fetch == nil:
		return d.checkNoMembers(p, behind)
	case len(d.Members) > 0 && d.State != "Stable" && len(owners) == 0:
		return false // The rebalance has yet to assign it.
	case fetch == nil && len(owners) == 0 && (d.history == nil || d.isStalled(p)):
		d.add(Reason{
			Kind: Unassigned, Summary: "No member is assigned to a partition with lag.",
			Advice: "Subscribe a consumer to the topic. If the group has stopped reading the topic on purpose, " +
				"its offsets there expire after offsets.retention.minutes.",
		}, p, behind)
		return true
	case !d.isStalled(p):
		return false
	case fetch == nil && len(d.silentNodes) == 0:
		d.addNotFetching(owners[0], p, behind+", and no node has a fetch from it")
	case fetch == nil || d.hindered[fetch.member.ID]:
		return false
	case fetch.Idle >= d.patience(p):
		d.addNotFetching(fetch.member, p, behind+", last fetch "+roughly(fetch.Idle)+" ago")
	case fetch.Code == 0:
		d.addNotCommitting(fetch, p)
	}
	return true
}

func (d *diagnosis) checkNoMembers(p *Position, behind string) bool {
	commit := d.commits[p.key()]
	if commit.By != nil && commit.Interval > 0 && commit.Still < d.patience(p) || p.Offset == nil && d.read {
		return false // Clients assign partitions themselves, and this one advances or is not theirs.
	}
	reason := Reason{
		Kind: NoMembers, Summary: "The group has no members.",
		Advice: "Start its consumers. If nothing needs the group, remove it: chronik-server group delete " +
			argument(d.Name, "GROUP"),
	}
	if causes := valueOr(d.history, evidence.History{}).Rebalances; len(causes) > 0 {
		d.add(reason, nil, describeCause(causes[len(causes)-1]))
	}
	d.add(reason, p, behind)
	return true
}

func (d *diagnosis) addNotFetching(member evidence.Member, p *Position, fact string) {
	if d.hindered[member.ID] {
		return
	}
	summary := capitalized(who(member)) + " has partitions and does not fetch them."
	d.add(Reason{
		Kind: NotFetching, Summary: summary, Clients: []evidence.Member{member},
		Advice: "It is blocked in its handler, has paused the partitions, or cannot reach their leaders. " +
			"Look at its log and its threads, or restart it.",
	}, p, fact)
}

func (d *diagnosis) addNotCommitting(fetch *memberFetch, p *Position) {
	reason := Reason{Kind: NotCommitting, Clients: []evidence.Member{fetch.member}}
	if d.Type == shareType {
		reason.Summary = capitalized(who(fetch.member)) + " fetches and does not acknowledge."
		reason.Advice = "Make it accept, release or reject each record before the record's lock expires."
		d.add(reason, p, "no acknowledgement for "+roughly(fetch.Busy))
		return
	}
	reason.Summary = capitalized(who(fetch.member)) + " fetches and does not commit."
	reason.Advice = "Check that it commits (enable.auto.commit, or its own calls), and that its handler " +
		"does not fail at the same record again and again."
	if d.commits[p.key()].Interval == 0 {
		reason.Advice += " If it commits only rarely, as Flink does at checkpoints, wait for its next commit."
	}
	committed := "nothing is committed"
	if p.Offset != nil {
		committed = fmt.Sprintf("the committed offset has stayed at %d", *p.Offset)
	}
	d.add(reason, p, fmt.Sprintf("it fetches at offset %d, and %s for at least %s",
		fetch.Offset, committed, roughly(d.still(p))))
}

// unchecked says which reasons may be missing.
func (d *diagnosis) unchecked() (gaps []string) {
	if err := cmp.Or(d.membersErr, d.offsetsErr, d.topicsErr); err != nil {
		gaps = append(gaps, "Its members, offsets or topics are not all known: "+show.Text(err.Error()))
	}
	silent, unread := 0, 0
	for _, p := range d.Positions {
		if p.End == nil && !p.leaderless && d.topicsErr == nil {
			silent++
		} else if p.hasUnread() && !p.probed() && d.isStalled(p) {
			unread++
		}
	}
	if unread > 0 {
		gaps = append(gaps, "The next record of "+show.Counted(unread, "partition", "partitions")+
			" was not read, so the lag there may be only transaction markers and aborted records")
	}
	if silent > 0 {
		gaps = append(gaps, "The offsets of "+show.Counted(silent, "partition", "partitions")+" are not known")
	}
	if err := d.historyErrs[d.Name]; err != nil {
		gaps = append(gaps, "Rebalances and commits are not known: "+show.Text(err.Error()))
	}
	if d.offsetsErr == nil {
		gaps = append(append(gaps, d.silentNodes...), d.gaps...)
	}
	for i := range gaps {
		gaps[i] += "."
	}
	return gaps
}
