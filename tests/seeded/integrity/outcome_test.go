package integrity

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// expectRepair checks that a cluster makes the replicas of the victims whole without a command. Unless a
// client has read them before, the scrubber has to find the damage.
func (c *cluster) expectRepair(victims ...*node) {
	c.t.Helper()
	c.start(victims...)
	for _, n := range victims {
		c.await("the scrubber stands still", n.scrubCheck())
	}
	c.await("the cluster does not become healthy", c.checkHealth)
	c.writeRecent(groups[3])
	for _, n := range victims {
		c.expectWhole(n)
	}
}

// expectWhole proves that the disk of a node has everything. Each batch gets one fetch, because a second
// could succeed after a repair that only the first has caused. The node stays stopped until the next call.
func (c *cluster) expectWhole(n *node) {
	c.t.Helper()
	c.start(c.nodes...)
	c.prefer(n)
	c.stop(n)
	c.start(n)
	c.elect(n)
	if missing, err := c.read(n, c.model.topics()...); err != nil {
		c.t.Fatalf("the cluster was healthy, but %d batches are not served after a restart: %v", len(missing), err)
	}
	c.expectOffsets()
	c.expectShareState()
	c.expectDerivedState(n)
	c.await("the cluster is not healthy after a restart", c.checkHealth)
	c.stop(n)
	c.expectClean(n)
}

// expectContained checks that a single node loses only the batches that were hit, and names them. It plays
// an operator who salvages the node if a message asks for that, and returns what is lost.
func (c *cluster) expectContained(hit ...stored) (lost []stored) {
	c.t.Helper()
	n := c.nodes[0]
	named, complained := c.observe(n)
	c.stop(n)
	if found, err := c.verify(n); err != nil || complained {
		named = append(named, found...)
		c.salvage(n)
		c.rebuilt = hit
	}
	c.start(n)
	c.await("the node is not healthy in the end", func() error {
		if status, err := n.status(); err == nil && len(status.Losses) > 0 {
			body := fmt.Sprintf(`{"through": %d}`, status.Losses[len(status.Losses)-1].ID)
			c.must(n.call(http.MethodPost, "/admin/acknowledge", body, new(any)))
		}
		return c.checkHealth()
	})
	c.elect(n)
	lost, reason := c.read(n, c.model.topics()...)
	for _, b := range lost {
		cause := b
		if b.IsTransactional() && !b.IsControl() && !slices.ContainsFunc(hit, b.equal) {
			cause = c.model.from(b.topic, b.NextOffset())[0] // Only the marker has the outcome.
		}
		if !slices.ContainsFunc(hit, cause.equal) {
			c.t.Fatalf("the intact batch %v is lost; %d were hit and %d are lost: %v", b, len(hit), len(lost), reason)
		}
		if !named.has(cause) {
			c.t.Fatalf("%v is lost, but the status and verify name only %v", b, named[:min(len(named), 5)])
		}
		if _, err := n.fetch(b.topic, b.BaseOffset()); err != nil {
			c.t.Fatalf("consumers cannot pass the lost batch %v: %v", b, err)
		}
	}
	c.expectOffsets(lost...)
	if !mentions(lost, shareGroup) {
		c.expectShareState()
	}
	c.expectDerivedState(n, lost...)
	c.writeRecent(groups[3])
	for _, topic := range []string{large, tiered, idempotent} {
		c.write(topic, 1, 100)
	}
	c.transact(true)
	c.stop(n)
	c.expectClean(n)
	return lost
}

// observe lets a damaged single node run, if it can. It returns the offsets that its status names, and
// whether it has any problem or refuses to start.
func (c *cluster) observe(n *node) (named ranges, complained bool) {
	c.t.Helper()
	refuses := func() bool {
		err := c.supervise()
		if err != nil && !strings.Contains(err.Error(), "chronik-server storage ") {
			c.t.Fatalf("the refusal names no command: %.500v", err)
		}
		return err != nil
	}
	if n.enabled = true; refuses() {
		return nil, true
	}
	_, _ = c.read(n, c.model.topics()...) // Only wrong bytes count so early.
	var status admin.Status
	scrubbed := n.scrubCheck()
	c.must(retry(func() (err error) {
		if complained = refuses(); complained {
			return nil
		}
		if err := scrubbed(); err != nil {
			return fmt.Errorf("the scrubber stands still: %w", err)
		}
		_, reason := c.read(n, c.model.topics()...)
		if status, err = n.status(); err == nil && reason != nil && status.Healthy() {
			return fmt.Errorf("the node is healthy, but does not serve %w", reason)
		}
		return err
	}))
	return rangesIn(status.Problems), complained || !status.Healthy()
}

// offsetRange is a part of a topic that a message names.
type offsetRange struct {
	topic       string
	first, last int64
}

type ranges []offsetRange

func (all ranges) has(b stored) bool {
	return slices.ContainsFunc(all, func(r offsetRange) bool {
		return r.topic == b.topic && r.first <= int64(b.BaseOffset()) && int64(b.LastOffset()) <= r.last
	})
}

var namedOffsets = regexp.MustCompile(`offsets? (\d+)(?: to (\d+))? of (\w+)-0`)

func rangesIn(problems []string) (named ranges) {
	for _, match := range namedOffsets.FindAllStringSubmatch(strings.Join(problems, "\n"), -1) {
		first, _ := strconv.ParseInt(match[1], 10, 64) // The pattern admits only digits.
		last, _ := strconv.ParseInt(cmp.Or(match[2], match[1]), 10, 64)
		named = append(named, offsetRange{match[3], first, last})
	}
	return named
}

// expectNamed waits until the status of every node names a batch.
func (c *cluster) expectNamed(b stored) {
	c.t.Helper()
	for _, n := range c.nodes {
		c.await(fmt.Sprintf("the status of node %d does not name %v", n.id, b), func() error {
			status, err := n.status()
			if err == nil && !rangesIn(status.Problems).has(b) {
				err = fmt.Errorf("its problems are %q", status.Problems)
			}
			return err
		})
	}
}

// expectRefused checks that a node responds with a storage error to exactly these batches of a topic.
func (c *cluster) expectRefused(n *node, want ...stored) {
	c.t.Helper()
	got, err := c.read(n, want[0].topic)
	if !slices.EqualFunc(got, want, stored.equal) || !errors.Is(err, kerr.KafkaStorageError) {
		c.t.Fatalf("%d batches are refused, want a storage error for %d from %v on: %v",
			len(got), len(want), want[0], err)
	}
}
