package exporter

import (
	"context"
	"io"
	"time"
	"weak"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
)

const (
	// queryTimeout is how long a scrape waits for this node's groups, and then again for the partition
	// leaders. The default scrape timeout of Prometheus is ten seconds.
	queryTimeout = time.Second
	// snapshotTTL is how long a lagSnapshot is reused. Redundant Prometheus servers scrape at nearly the same
	// time.
	snapshotTTL = time.Second
)

// Options are the data sources of a Page. The functions must be safe for concurrent use.
type Options struct {
	NodeID   int32
	Version  string // of the program
	Image    func() *image.Image
	Replicas *partition.Table
	Leaders  *partition.Leaders
	Alive    func(node int32) bool // whether a node, also this one, serves clients
	Groups   *groupactor.Metrics
	Exporter kit.Address // the actor of this node, by name
	Links    link.Links  // nil: there are no other nodes
	Now      func() time.Time
}

// Page renders the kafka_exporter metrics of one node.
type Page struct {
	options Options
	turn    chan struct{}             // semaphore held by the scrape that reads the groups
	last    weak.Pointer[lagSnapshot] // guarded by turn; goes with the next garbage collection
}

// NewPage returns the page of a node.
func NewPage(options Options) *Page { return &Page{options: options, turn: make(chan struct{}, 1)} }

// Write writes all metrics in the Prometheus text format. It runs on a goroutine of the HTTP listener, and
// flushes the locally known metrics before it waits for other nodes.
func (p *Page) Write(ctx context.Context, to io.Writer) error {
	t, i := newText(to), p.options.Image()
	isReporter := p.isReporter(i)
	if isReporter {
		p.writeCluster(t, i)
	}
	writePartitions(t, p.partitions(i, isReporter))
	p.writeSizes(t)
	p.writeQueues(t, i)
	if err := t.flush(); err != nil {
		return err
	}
	p.writeGroups(t, p.groups(ctx))
	return t.flush()
}

// isReporter reports whether this node is the live node with the lowest id, which exports the cluster-wide
// series.
func (p *Page) isReporter(i *image.Image) bool {
	for _, broker := range i.Brokers() {
		if p.options.Alive(broker.ID) {
			return broker.ID == p.options.NodeID
		}
	}
	return false
}

// groups returns a recent lagSnapshot. Only one scrape at a time builds a new snapshot.
func (p *Page) groups(ctx context.Context) *lagSnapshot {
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return new(lagSnapshot)
	}
	if last := p.last.Value(); last != nil && p.options.Now().Sub(last.at) < snapshotTTL {
		return last
	}
	// Others get the result too, although this scraper may have gone.
	r := p.read(context.WithoutCancel(ctx), readOptions{})
	p.last = weak.Make(r)
	return r
}
