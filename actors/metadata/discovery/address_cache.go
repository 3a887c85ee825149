package discovery

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// maxCallers bounds the addresses of unknown nodes that are kept. Further ones are ignored until TakeCallers.
const maxCallers = 16

// hintLifetime is how long a hint is valid without a link to its node.
const hintLifetime = 10 * time.Second

// hint is the address that a member has given for itself. It is neither stored nor part of Newest.
type hint struct {
	address  string
	received time.Time
}

// AddressCache holds what a node knows about other nodes beyond its metadata image. The zero value is empty.
// Any goroutine may use it.
type AddressCache struct {
	mu      sync.Mutex
	learned datadir.Addresses // from the disk or a response; its map is never changed
	cluster string            // the cluster of the last response that accepted this node
	callers []string
	hints   map[int32]hint
}

// Learn adopts addresses unless newer ones are known. cluster is empty for addresses from the disk.
func (c *AddressCache) Learn(cluster string, addresses datadir.Addresses) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster != "" && c.cluster != cluster {
		return
	}
	if c.cluster = cluster; addresses.Version > c.learned.Version {
		c.learned = addresses
	}
}

// Forget drops the learned addresses, once the image is known to be current. Their version alone does not
// show that, since a forced recovery of the metadata can reuse versions.
func (c *AddressCache) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.learned = datadir.Addresses{}
}

// Cluster returns the cluster that has accepted this node since its start, or "".
func (c *AddressCache) Cluster() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cluster
}

// Newest returns the addresses of the image, or the learned ones if they are newer. The map is read only.
func (c *AddressCache) Newest(i *image.Image) datadir.Addresses {
	c.mu.Lock()
	learned := c.learned
	c.mu.Unlock()
	if learned.Version > i.Version() {
		return learned
	}
	return addressesOf(i)
}

// All is like Newest, but keeps the nodes that only the image has: the local replica of the metadata log may
// still need their votes.
func (c *AddressCache) All(i *image.Image) map[int32]string {
	all := addressesOf(i).Nodes
	maps.Copy(all, c.Newest(i).Nodes)
	return all
}

// AddHint records the address of a member, unless that node is unknown or was removed.
func (c *AddressCache) AddHint(i *image.Image, member Member, now time.Time) {
	known := c.All(i)[member.Node] != ""
	if !known || max(member.Incarnation, 1) <= i.RetiredIncarnation(member.Node) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hints == nil {
		c.hints = make(map[int32]hint)
	}
	c.hints[member.Node] = hint{address: member.Raft, received: now}
}

// Hint returns the address that AddHint has recorded for a node, or "".
func (c *AddressCache) Hint(node int32) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hints[node].address
}

// ExpireHints drops the hints that a link contradicts, and the old ones that no link confirms.
func (c *AddressCache) ExpireHints(linked func(node int32) (link.Hello, bool), now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.hints, func(node int32, h hint) bool {
		if hello, up := linked(node); up {
			return hello.Raft != h.address
		}
		return now.Sub(h.received) >= hintLifetime
	})
}

// NoteCaller records an address to ask, at which a cluster member seems to be that this node has no link to.
func (c *AddressCache) NoteCaller(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.callers) < maxCallers && !slices.Contains(c.callers, address) {
		c.callers = append(c.callers, address)
	}
}

// TakeCallers removes and returns the addresses of NoteCaller.
func (c *AddressCache) TakeCallers() (addresses []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	addresses, c.callers = c.callers, nil
	return addresses
}

// addressesOf returns the addresses of the brokers that are registered or expected.
func addressesOf(i *image.Image) datadir.Addresses {
	nodes := make(map[int32]string)
	for _, broker := range i.Brokers() {
		if broker.Raft != "" {
			nodes[broker.ID] = broker.Raft
		}
	}
	for _, expected := range i.Expected() {
		nodes[expected.ID] = expected.Raft
	}
	return datadir.Addresses{Version: i.Version(), Nodes: nodes}
}
