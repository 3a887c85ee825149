package mirrors

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/relay"
)

var (
	siteNodes  = flag.Int("nodes", 1, "nodes in each cluster of TestThereAndBack")
	roundTrips = flag.Int("round-trips", 3, "how often TestThereAndBack switches there and back")
	totalRate  = flag.Int("rate", 10_000, "records per second of the three producers of TestThereAndBack together")
)

// site is a Chronik cluster that is the source and the standby in turn.
type site struct {
	side
	name    string
	cluster *lab.Cluster
}

func startSite(t *testing.T, name string) *site {
	cluster := lab.New(t, lab.Options{Binary: program, Nodes: *siteNodes})
	cluster.StartAll()
	address := cluster.Node(1).Kafka
	// A cluster that redirects its clients still serves this id.
	return &site{side{t, address, kadm.NewClient(kafka.Connect(t, address, kgo.ClientID("chronik")))}, name, cluster}
}

// mirror repeats a command that has failed, since a busy machine may cause an election.
func (s *site) mirror(arguments ...string) {
	s.t.Helper()
	until(s.t, s.name+": mirror "+strings.Join(arguments, " "), func(context.Context) error {
		output, err := s.cluster.Node(1).Command(append([]string{"mirror"}, arguments...)...)
		if err != nil {
			s.t.Logf("%s: mirror %s: %v\n%s", s.name, arguments[0], err, output)
		}
		return err
	})
}

// furnishForClients creates 100 partitions, with the offset 0 for the groups that read them.
func (s *site) furnishForClients() {
	for i, name := range clientNames {
		count := []int32{34, 33, 33}[i]
		_, err := s.admin.CreateTopic(bounded(s.t), count, -1, nil, name)
		s.must(err)
		var offsets kadm.Offsets
		for at := range s.ends(name) {
			offsets.AddOffset(name, at.partition, 0, -1)
		}
		for _, group := range groupsOf(name) {
			s.must(s.admin.CommitAllOffsets(bounded(s.t), group, offsets))
		}
	}
}

// No client is restarted, no acknowledged record is lost, and no consumer skips one. The times are only printed.
func TestThereAndBack(t *testing.T) {
	source, standby, bootstrap := startSite(t, "east"), startSite(t, "west"), relay.New(t)
	source.furnishForClients()
	standby.mirror("add", source.name, "--from", source.address, "--yes")
	bootstrap.PointTo(source.address)
	clients := startClients(t, bootstrap.Address, kafka.Classes(t), *totalRate/len(clientNames)+1)
	awaitProgress(t, clients, source.ends(clientNames...))
	var closed []float64
	for range 2 * *roundTrips {
		standby.mirror("status", source.name, "--wait", node.Deadline.String())
		rate := source.measureRate()
		standby.mirror("promote", source.name, "--redirect", "--yes", "--timeout", node.Deadline.String())
		promoted := time.Now()
		closed = append(closed, promoted.Sub(firstToStop(clients)).Seconds())
		forks := standby.ends(clientNames...)
		bootstrap.PointTo(standby.address)
		line := fmt.Sprintf("to %s at %.0f records/s: no writes for %.2f s; then", standby.name, rate, closed[len(closed)-1])
		t.Log(line, awaitReturn(t, clients, forks, promoted))
		source.mirror("reverse", standby.name, "--from", standby.address, "--yes")
		source, standby = standby, source
	}
	t.Logf("neither cluster has taken writes for %.2f to %.2f s; the goal is at most 3 s", slices.Min(closed),
		slices.Max(closed))
	for _, c := range clients {
		c.flush(t)
	}
	log := source.read(clientNames...)
	for _, c := range clients {
		c.check(t, log)
	}
	standby.mirror("status", source.name, "--wait", node.Deadline.String())
	standby.mirror("verify", source.name)
}

// measureRate returns how many records the cluster takes in a second.
func (s *site) measureRate() float64 {
	sum := func() (total int64) {
		for _, end := range s.ends(clientNames...) {
			total += end
		}
		return total
	}
	before, began := sum(), time.Now()
	time.Sleep(3 * time.Second)
	return float64(sum()-before) / time.Since(began).Seconds()
}

// firstToStop returns the earliest time since which a producer has had no acknowledgement.
func firstToStop(clients []*client) time.Time {
	earliest := time.Now()
	for _, c := range clients {
		c.mu.Lock()
		if c.lastAck.Before(earliest) {
			earliest = c.lastAck
		}
		c.mu.Unlock()
	}
	return earliest
}

// awaitReturn waits until all producers and groups are beyond the forks, and says when each has got there.
func awaitReturn(t *testing.T, clients []*client, forks map[place]int64, since time.Time) string {
	t.Helper()
	took := map[string]string{}
	until(t, "the clients at the new cluster", func(context.Context) (err error) {
		for _, c := range clients {
			c.mu.Lock()
			for _, who := range append(groupsOf(c.name), producer) {
				name, lacking := c.name+" "+strings.TrimPrefix(who, c.name+"-"), c.isBeyond(who, forks)
				if lacking != nil {
					lacking = fmt.Errorf("%s: %w", name, lacking)
				} else if took[name] == "" {
					took[name] = fmt.Sprintf("%.1f s", time.Since(since).Seconds())
				}
				err = cmp.Or(lab.Permanent(c.failure), err, lacking)
			}
			c.mu.Unlock()
		}
		return err
	})
	return fmt.Sprint(took)
}
