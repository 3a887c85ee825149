package mirrors

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/relay"
)

// route is how clients get from one cluster to the other, and what has happened to the clusters before.
type route struct {
	name string
	// shared says that Kafka advertises the bootstrap address, so that clients find another cluster where they expect
	// their broker. Otherwise the broker's address stays dead, and they have to bootstrap again by themselves.
	shared                   bool
	kafkaKills, standbyKills int
}

// Clients keep running while both clusters are killed and the standby takes over. The standby has every committed
// record at its offset, no acknowledged record is lost, and no consumer skips one.
func TestClientsRunThroughThePromotion(t *testing.T) {
	for _, r := range []route{
		{name: "bootstrap name moves after more elections in Kafka", kafkaKills: 3, standbyKills: 1},
		{name: "broker address moves after more elections in the standby", shared: true, kafkaKills: 1, standbyKills: 4},
	} {
		t.Run(r.name, r.run)
	}
}

func (r route) run(t *testing.T) {
	// The clients have a listener of their own, which can be closed while the standby and the test reach Kafka.
	bootstrap, advertised, bound := relay.New(t), relay.New(t), kafka.FreeAddress(t)
	if r.shared {
		advertised = bootstrap
	}
	// Kafka lets a killed broker back in only when its session has expired.
	broker := kafka.Start(t, &kafka.Listener{Bound: bound, Advertised: advertised.Address}, "broker.session.timeout.ms=9000")
	bootstrap.PointTo(bound)
	advertised.PointTo(bound)
	source := newSide(t, broker.Address)
	source.furnish()
	var groups []string
	for _, name := range clientNames {
		source.create(name)
		groups = append(groups, groupsOf(name)...)
	}
	for _, group := range groups {
		source.commit(group, 0, consumed...)
	}
	clients := startClients(t, bootstrap.Address, broker.Classes, 50, consumed...)
	awaitProgress(t, clients, source.ends(clientNames...))

	p := follow(source, 3)
	p.checkReadOnly()
	r.kill(p, broker, clients)
	source.change()
	p.awaitSame()

	// The consumers cannot read this transaction from Kafka, so they come to the standby with a position below the fork.
	end := source.begin("last")
	p.checkOpenTransaction()
	bootstrap.Refuse()
	advertised.Refuse()
	cut := time.Now()
	end(kgo.TryCommit)
	p.promote(clientNames...)
	if err := p.compareCommits(bounded(t), groups...); err != nil {
		t.Fatalf("the offsets of the groups after the promotion: %v", err)
	}
	forks := p.standby.ends(clientNames...)
	p.standby.transact() // These producers get their ids before the old ones arrive.
	bootstrap.PointTo(p.standby.address)
	pointed := time.Now()
	for _, c := range clients {
		awaitProgress(t, []*client{c}, forks)
		t.Logf("%s works again within %.1f s, after a pause of %.1f s", c.name, time.Since(pointed).Seconds(), pointed.Sub(cut).Seconds())
	}

	for _, c := range clients {
		c.flush(t)
	}
	log := p.standby.read(consumed...)
	for _, c := range clients {
		c.check(t, log)
	}
	p.run("mirror", "verify", "old")
	p.checkLateWrite()
}

// kill kills Kafka and the nodes of the standby in turn, each time with a transaction open.
func (r route) kill(p *pair, broker *kafka.Broker, clients []*client) {
	for round := range max(r.kafkaKills, r.standbyKills) {
		end := p.source.begin("interrupted")
		if round < r.kafkaKills {
			broker.Kill()
			broker.Start()
		}
		if round < r.standbyKills {
			victim := p.cluster.Node(p.cluster.AwaitQuorum().Leader)
			victim.Kill()
			p.source.write(state, kgo.ZstdCompression())
			victim.Start()
			p.cluster.AwaitInSync(lab.Patience, slices.Concat(consumed, []string{state, trimmed})...)
		}
		end(round%2 == 0)
		p.source.transact()
		awaitProgress(p.t, clients, p.source.ends(clientNames...))
		p.t.Logf("the clients work after round %d of the kills", round+1)
	}
}
