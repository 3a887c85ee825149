package restore

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/mirrors"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
)

// named returns the preparation of a site with a name and a bucket of its own, on a network that it shares.
func named(name string, network *memnet.Network) func(*site) {
	return func(s *site) {
		s.name, s.Network = name, network
		bucket := vfs.NewMem()
		for _, n := range s.Nodes {
			n.Hostname, n.FS = s.resolve(n.Hostname), vfs.Mount(vfs.NewMem(), mountPoint, bucket)
			c := &n.Config
			addresses := []*string{&c.Bind.Kafka, &c.Bind.Metrics, &c.Registry.Bind}
			for i := range c.Peers {
				addresses = append(addresses, &c.Peers[i].Kafka, &c.Peers[i].Raft, &c.Bind.Raft)
			}
			for _, address := range addresses {
				*address = s.resolve(*address)
			}
			if c.Log.RetentionTime = config.Unlimited; c.Remote.BackupInterval != config.Unlimited {
				c.Remote.BackupInterval = 20 * time.Second
			}
		}
	}
}

// renewed returns the same cluster with a context of its own.
func (s *site) renewed() *site {
	c := *s.cluster
	renewed := &site{cluster: &c, bank: s.bank, number: s.number, registries: s.registries}
	c.ctx, renewed.cancel = context.WithCancel(s.bank.ctx)
	return renewed
}

func (s *site) kill() {
	s.bank.logf("%s loses power", s.name)
	for _, n := range s.Nodes {
		must(n.Failure(), n.Kill())
	}
}

// startStopped starts the nodes that do not run.
func (s *site) startStopped() {
	stopped := slices.DeleteFunc(slices.Clone(s.Nodes), func(n *testcluster.Node) bool { return n.Running() != nil })
	must(testcluster.Each(stopped, (*testcluster.Node).Start))
}

// disturbFor causes faults in the background. The function waits for their end, and for all nodes to run.
func (s *site) disturbFor(length time.Duration, changesTopics bool) (wait func()) {
	disturbed := s.renewed()
	time.AfterFunc(length, disturbed.cancel)
	done := s.bank.spawn(func(random *rand.Rand) {
		steps := []func(*rand.Rand) error{func(*rand.Rand) error { return nil }}
		if changesTopics {
			steps = append(steps, disturbed.addPartition, disturbed.addTopic)
		}
		disturbed.disturb(random, steps...)
		disturbed.startStopped()
	})
	return func() { <-done }
}

// cutFrom cuts the links to another cluster, each with a probability.
func (s *site) cutFrom(other *site, percent int) (heal func()) {
	var heals []func()
	for _, here := range s.Nodes {
		for _, there := range other.Nodes {
			if chance(s.bank.random, percent) {
				s.bank.logf("cut the link between %s and %s", here.Hostname, there.Hostname)
				heals = append(heals, here.Host().CutLink(there.Host()))
			}
		}
	}
	return func() {
		for _, heal := range heals {
			heal()
		}
	}
}

// tryMirror runs the command mirror with the words of a line, and returns all that it has printed.
func (s *site) tryMirror(ctx context.Context, line string) (string, error) {
	var command mirrors.Command
	parsed, err := kong.Must(&command).Parse(strings.Fields(line))
	must(err)
	var output bytes.Buffer
	asked := choose(s.bank.random, s.Nodes...).Config.NodeID
	var clients []*kgo.Client
	defer func() {
		for _, client := range clients {
			client.Close()
		}
	}()
	err = session.Run(session.World{
		Context: ctx, Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output,
		Ask: func() (*nodeapi.Client, error) { return nodeapi.Over(s.cluster, asked), nil },
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
			clients = append(clients, newBankClient(s.dial, more...))
			return clients[len(clients)-1], nil
		},
	}, &command.Flags, func(running *session.Session) error { return parsed.Run(running) })
	return output.String(), err
}

// mirror repeats a command until it succeeds. The first attempt is often interrupted.
func (s *site) mirror(line string) {
	b := s.bank
	b.logf("%s: mirror %s", s.name, line)
	limit := choose(b.random, patience, patience, between(b.random, 0, 100*time.Millisecond),
		between(b.random, 0, time.Second))
	s.await(func() error {
		ctx, cancel := context.WithTimeout(b.ctx, limit)
		defer cancel()
		output, err := s.tryMirror(ctx, line)
		if strings.Contains(fmt.Sprint(err), "more than a minute behind the copy") {
			line += " --consistent"
		}
		if limit = patience; ctx.Err() != nil {
			b.count("command interrupted")
		}
		if b.logf("  %v\n%s", err, output); err == nil {
			for _, phrase := range []string{"is truncated at the fork", "is deleted and copied again"} {
				if strings.Contains(output, phrase) {
					b.count("a topic " + phrase)
				}
			}
		}
		return err
	})
}

// offered returns the words after "mirror" of the command with a flag that the refusal of a line offers.
func (s *site) offered(line, flag string) (command string) {
	s.await(func() error {
		output, err := s.tryMirror(s.bank.ctx, line)
		if s.bank.logf("%s: mirror %s\n  %v", s.name, line, err); err == nil {
			failf("%s: mirror %s is not refused:\n%s", s.name, line, output)
		}
		for _, rest := range strings.Split(err.Error(), api.CommandStart)[1:] {
			if command, _, _ = strings.Cut(rest, "`"); strings.Contains(command, flag) {
				return nil
			}
		}
		return fmt.Errorf("the refusal does not offer %s: %w", flag, err)
	})
	return command
}

// await repeats a check until it finds nothing wrong, for a minute and at least a few times.
func (s *site) await(check func() error) {
	for began, failures := time.Now(), 0; ; sleep(s.bank.ctx, 500*time.Millisecond) {
		err := check()
		if must(s.bank.ctx.Err()); err == nil {
			return
		} else if failures++; failures > 5 && time.Since(began) > time.Minute {
			failf("%s: %w", s.name, err)
		}
	}
}

// awaitStatus repeats a check of the mirror that follows, or has followed, another cluster.
func (s *site) awaitStatus(source *site, check func(api.Mirror) error) {
	s.await(func() error {
		status, err := nodeapi.Over(s.cluster, 1).Mirrors(s.bank.ctx, source.name)
		if err != nil {
			return err
		}
		mirror := status.Mirrors[0]
		if err = check(mirror); err != nil {
			return fmt.Errorf("%w: the mirror is %s, with %q and %q", err, mirror.State, mirror.Problems, mirror.Notes)
		}
		return nil
	})
}

// layout returns the number of partitions of each topic.
func (s *site) layout() map[string]int32 {
	layout, client := map[string]int32{}, newBankClient(s.dial) // A new client has nothing cached.
	defer client.Close()
	s.await(func() error {
		topics, err := kadm.NewClient(client).ListTopics(s.bank.ctx)
		for name, topic := range topics {
			layout[name] = int32(len(topic.Partitions))
		}
		return err
	})
	return layout
}

// readOwnState reads the partitions that this cluster has, which may be fewer than its source has.
func (s *site) readOwnState() *clusterState {
	layout := s.layout()
	var partitions []topicPartition
	for _, name := range bankTopics {
		for index := range layout[name] {
			partitions = append(partitions, topicPartition{name, index})
		}
	}
	return s.readPartitions(partitions)
}
