package chaos

import (
	"fmt"
	"sync"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/internal/chaos/relay"
)

// network has the relays through which the instances reach the nodes, and the nodes each other.
type network struct {
	links map[[2]int32]*relay.Link // is by the ids of two nodes, in both orders
	peers []*relay.Relay

	mu        sync.Mutex
	listeners map[*localcluster.Node][]listener
	opened    map[*localcluster.Node]*localcluster.Server // has the process for which the listeners are open
	closed    bool
}

// listener is a listener of a node for one instance, with the relay that it advertises.
type listener struct {
	*relay.Relay
	bind string
}

func (r *run) layOutNetwork() error {
	w := &r.network
	w.links, w.listeners = map[[2]int32]*relay.Link{}, map[*localcluster.Node][]listener{}
	w.opened = map[*localcluster.Node]*localcluster.Server{}
	for number := range r.Instances {
		r.instances = append(r.instances, r.newInstance(number+1))
	}
	for _, n := range r.cluster.Nodes {
		for _, i := range r.instances {
			l := listener{Relay: &relay.Relay{Link: &i.link, NewTap: func() relay.Tap { return &tap{instance: i} }}}
			if err := r.cluster.Ports.Take(&l.Address, &l.bind); err != nil {
				return err
			}
			prefix := fmt.Sprintf("CHRONIK_LISTENERS_PROGRAM%d_", i.number)
			n.Env = append(n.Env, prefix+"BIND="+l.bind, prefix+"ADVERTISE="+l.Address)
			w.listeners[n], i.relays = append(w.listeners[n], l), append(i.relays, l.Relay)
		}
		if err := r.relayPeers(n); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) relayPeers(from *localcluster.Node) error {
	w := &r.network
	for _, to := range r.cluster.Nodes {
		if to == from {
			continue
		}
		if from.ID < to.ID {
			link := new(relay.Link)
			w.links[[2]int32{from.ID, to.ID}], w.links[[2]int32{to.ID, from.ID}] = link, link
		}
		peer := &relay.Relay{Link: w.links[[2]int32{from.ID, to.ID}]}
		if err := r.cluster.Ports.Take(&peer.Address); err != nil {
			return err
		}
		if err := peer.Open(to.Raft); err != nil {
			return err
		}
		w.peers, from.Args = append(w.peers, peer), append(from.Args, "--dial-through="+to.Raft+"="+peer.Address)
	}
	return nil
}

// openListeners lets the instances reach a node for as long as one of its processes serves. A relay that
// accepted a connection for a dead node and closed it would look like a missing login to some clients.
func (r *run) openListeners(n *localcluster.Node, server *localcluster.Server) {
	w := &r.network
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || w.opened[n] == server || server.HasExited() {
		return
	}
	w.opened[n] = server
	for _, l := range w.listeners[n] {
		if err := l.Open(l.bind); err != nil {
			r.abort(fmt.Errorf("open a port of node %d: %w", n.ID, err))
		}
	}
	go func() {
		<-server.Exited()
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.opened[n] == server {
			for _, l := range w.listeners[n] {
				l.Refuse()
			}
		}
	}()
}

func (w *network) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	for _, peer := range w.peers {
		peer.Refuse()
	}
	for _, listeners := range w.listeners {
		for _, l := range listeners {
			l.Refuse()
		}
	}
}
