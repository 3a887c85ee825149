package sim

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// prober connects to one node again and again, with and without a login, and asks for two topics. An ACL lets
// everybody describe the first. The second is archiveTopic, which has no ACL.
type prober struct {
	line
	target        *node
	guest, deputy *account
}

func newProber(target *node, guest, deputy *account) client {
	p := &prober{target: target, guest: guest, deputy: deputy}
	p.caller, p.pause = caller{world: target.world, name: fmt.Sprint("prober-", target.id)}, time.Millisecond
	return p
}

func (p *prober) begin() { p.world.scheduler.after(p.world.scheduler.about(time.Second), p.probe) }

func (p *prober) probe() {
	w, l, file := p.world, p.target.process, p.target.policyFile
	p.ended = p.begin
	switch {
	case p.over:
	case l == nil:
		p.begin()
	case file.listeners == withExtraListener && w.scheduler.chance(0.5) && p.dialAt(l, l.extra):
		p.expectRefusal("an anonymous client", file, refusalsAtExtra)
	case !p.dial(p.target.id):
		if l.serving && l.listener.done && file.listeners > otherMechanism {
			w.exposure[closedListeners]++
		}
		// A short pause finds a listener that is open for only a moment after the start.
		w.scheduler.after(w.scheduler.about(100*time.Millisecond), p.probe)
	case file.lacksListener() || w.scheduler.chance(0.2):
		p.expectDisconnect()
	case file.demotesDeputy() && w.scheduler.chance(0.5):
		p.probeAs(p.deputy, file, refusalsOfDeputy)
	default:
		p.probeAs(p.guest, file, refusalsOfGuest)
	}
}

func (p *prober) probeAs(user *account, file policyFile, counter string) {
	p.logIn(user, user.password, func(in bool) {
		if in {
			p.expectRefusal(user.name, file, counter)
		}
	})
}

func (p *prober) describeTopics(answer func(codes map[string]protocol.Code)) {
	r := kmsg.NewPtrMetadataRequest()
	r.Version = 9
	r.Topics = []kmsg.MetadataRequestTopic{{Topic: &publicTopic.name}, {Topic: &archiveTopic.name}}
	p.send(r, func(body kmsg.Response) {
		codes := map[string]protocol.Code{}
		for _, described := range body.(*kmsg.MetadataResponse).Topics {
			codes[*described.Topic] = protocol.Code(described.ErrorCode)
		}
		answer(codes)
		p.hangUp()
	})
}

func (p *prober) expectRefusal(who string, file policyFile, counter string) {
	w := p.world
	p.describeTopics(func(codes map[string]protocol.Code) {
		w.expect(codes[archiveTopic.name] == protocol.TopicAuthorizationFailed,
			"node %d lets in %s without an ACL: got %v, with the file %q", p.target.id, who, codes, file.lines())
		w.expect(codes[publicTopic.name] != protocol.TopicAuthorizationFailed,
			"node %d refuses %s what an ACL allows, with the file %q", p.target.id, who, file.lines())
		if w.exposure[counter]++; file.wouldAllow() {
			w.exposure[weakRefusals]++
		}
	})
}

func (p *prober) expectDisconnect() {
	p.ended = func() {
		p.world.exposure[disconnects]++
		p.begin()
	}
	p.describeTopics(func(codes map[string]protocol.Code) {
		p.world.violate("node %d lets in a client without a login: got %v", p.target.id, codes)
	})
}

func (p *prober) done() bool { return p.socket == nil }

func (p *prober) waits() string { return p.name + " waits for an answer" }
