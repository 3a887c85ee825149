package classic

import (
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// maybePrepareRebalance begins a rebalance; if one is under way already it may be complete now.
func (g *Group) maybePrepareRebalance(now time.Time) {
	switch g.state {
	case Empty, CompletingRebalance, Stable:
		g.prepareRebalance(now)
	case PreparingRebalance:
		g.maybeCompleteJoin(now)
	}
}

// prepareRebalance makes all members rejoin. An empty group first waits a little for further members: when a
// group starts they arrive one by one, and each would start another rebalance.
func (g *Group) prepareRebalance(now time.Time) {
	if g.state == CompletingRebalance {
		g.dropAssignment(now, protocol.RebalanceInProgress)
	}
	g.syncBy, g.rebalanceBy = time.Time{}, time.Time{}
	g.initial = g.state == Empty
	g.become(PreparingRebalance, now)
	if g.initial {
		g.arrived = false
		g.grace = max(g.rebalanceTime()-g.settings.InitialDelay, 0)
		g.joinBy = now.Add(g.settings.InitialDelay)
		if g.settings.InitialDelay <= 0 {
			g.completeJoin(now)
		}
		return
	}
	g.joinBy = now.Add(g.rebalanceTime())
	g.maybeCompleteJoin(now)
}

// rebalanceTime is the longest rebalance timeout of the members.
func (g *Group) rebalanceTime() time.Duration {
	var longest time.Duration
	for _, m := range g.members {
		longest = max(longest, m.rebalance)
	}
	return longest
}

// maybeCompleteJoin completes the join phase if all members have rejoined. An initial rebalance always waits
// for its delay.
func (g *Group) maybeCompleteJoin(now time.Time) {
	if g.state != PreparingRebalance || g.initial {
		return
	}
	if g.joining() == len(g.members) && len(g.pending) == 0 {
		g.completeJoin(now)
	}
}

// onJoinExpired ends the rebalance without the members that have not rejoined. The initial delay begins again
// as long as new members arrive, up to their rebalance timeout.
func (g *Group) onJoinExpired(now time.Time) {
	if g.initial && g.arrived && g.grace > 0 {
		delay := min(g.settings.InitialDelay, g.grace)
		g.arrived, g.grace = false, max(g.grace-delay, 0)
		g.joinBy = now.Add(delay)
		return
	}
	g.completeJoin(now)
}

// completeJoin begins the next generation with the members that have joined. Static members that have not are
// kept until their session ends, since they are expected back.
func (g *Group) completeJoin(now time.Time) {
	for _, m := range append([]*member(nil), g.members...) {
		if m.join == 0 && m.instance == nil {
			g.NoteCause(g.generation, m.identify(), evidence.RebalanceTimeout, nil)
			g.remove(m, protocol.UnknownMemberID)
		}
	}
	if len(g.members) > 0 && !g.electLeader() {
		g.joinBy = now.Add(g.rebalanceTime()) // only absent static members: wait for one of them
		g.initial = false
		return
	}
	g.initial, g.joinBy, g.needsRebalance = false, time.Time{}, false
	g.generation++
	g.unsynced = nil
	if len(g.members) == 0 {
		g.protocol, g.leader, g.topics = "", "", nil
		if g.protocolType == ConsumerType {
			g.topics = map[string]struct{}{}
		}
		g.become(Empty, now)
		g.save(pendingSave{kind: savesEmpty})
		return
	}
	g.protocol = g.selectProtocol()
	g.topics = g.subscriptions()
	g.become(CompletingRebalance, now)
	g.syncBy = now.Add(g.rebalanceTime())
	g.unsynced = make(map[string]struct{}, len(g.members))
	for _, m := range g.members {
		g.unsynced[m.id] = struct{}{}
		g.reply(m.join, g.joined(m))
		m.join, m.fresh = 0, false
		m.renewSession(now)
	}
}

// electLeader makes sure that the leader is a member that has joined. It returns false if nobody has.
func (g *Group) electLeader() bool {
	if m := g.index[g.leader]; m != nil && m.join != 0 {
		return true
	}
	for _, m := range g.members {
		if m.join != 0 {
			g.leader = m.id
			return true
		}
	}
	return false
}

// selectProtocol returns the protocol that all members know and most prefer; the one named first wins a tie.
func (g *Group) selectProtocol() string {
	votes := map[string]int{}
	var order []string
	for _, m := range g.members {
		for _, p := range m.protocols {
			if !g.known(p.Name) {
				continue
			}
			if votes[p.Name] == 0 {
				order = append(order, p.Name)
			}
			votes[p.Name]++
			break
		}
	}
	best := ""
	for _, name := range order {
		if best == "" || votes[name] > votes[best] {
			best = name
		}
	}
	return best
}
