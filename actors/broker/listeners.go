package broker

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// listenerPrefix, followed by a listener's name, is the name of its actor.
const listenerPrefix = "listener-"

// kafkaListener is the broker's state of one Kafka listener.
type kafkaListener struct {
	settings config.Listener
	bound    net.Addr            // nil until it is bound
	endpoint image.Endpoint      // the advertised endpoint
	conn     conn.ListenerConfig // TLS and SASL
}

// kafkaListeners lists all Kafka listeners, beginning with the listener of bind.kafka.
type kafkaListeners []*kafkaListener

func newKafkaListeners(settings *config.Config) kafkaListeners {
	var all kafkaListeners
	for _, l := range settings.KafkaListeners() {
		all = append(all, &kafkaListener{settings: l})
	}
	return all
}

// bound reports whether all listeners have bound their addresses.
func (ls kafkaListeners) bound() bool {
	return !slices.ContainsFunc(ls, func(l *kafkaListener) bool { return l.bound == nil })
}

// endpoints returns the advertised endpoints, or nil until all listeners are bound.
func (ls kafkaListeners) endpoints() []image.Endpoint {
	if !ls.bound() {
		return nil
	}
	endpoints := make([]image.Endpoint, len(ls))
	for i, l := range ls {
		endpoints[i] = l.endpoint
	}
	return endpoints
}

// endpoints returns the endpoints that the node registers, or nil until it is admitted and all listeners are
// bound. A registration needs an endpoint, so a node without listeners has its pseudo-address.
func (r *resources) endpoints() []image.Endpoint {
	if !r.admitted {
		return nil
	}
	if len(r.listeners) == 0 {
		return []image.Endpoint{image.InsideOf(r.options.Config.NodeID)}
	}
	return r.listeners.endpoints()
}

// first returns the bound address of the first listener, which Ready.Kafka reports.
func (ls kafkaListeners) first() net.Addr {
	if len(ls) == 0 {
		return nil
	}
	return ls[0].bound
}

// onBound records a listener's address. Once all listeners are bound, it has the metadata actor register
// their advertised endpoints.
func (a *Actor) onBound(c *kit.Context, m listener.Bound) {
	at := slices.IndexFunc(a.node.listeners, func(l *kafkaListener) bool { return l.settings.Name == m.Name })
	l := a.node.listeners[at]
	if m.Err != nil {
		a.onFatal(c, fmt.Errorf("listen for Kafka clients on %s: %w", l.settings.Bind, explainBindError(m.Err)))
		return
	}
	rebound := l.bound != nil
	l.bound = m.Addr
	l.endpoint = advertised(&l.settings, m.Addr)
	a.announce(c)
	if rebound && a.phase == serving && a.children.named(listenerPrefix+m.Name).started {
		c.Self().Child(listenerPrefix + m.Name).Tell(listener.Open{})
	}
}

// advertised returns the address for clients: the configured one, with the listener's real port if the
// configuration left it to the system.
func advertised(settings *config.Listener, bound net.Addr) image.Endpoint {
	host, text, _ := net.SplitHostPort(settings.Advertise) // the configuration was validated
	port, _ := strconv.Atoi(text)
	if port == 0 {
		_, text, _ = net.SplitHostPort(bound.String()) // it comes from a listener
		port, _ = strconv.Atoi(text)
	}
	return image.Endpoint{
		Listener: settings.Name, Host: host, Port: int32(port), SecurityProtocol: settings.Protocol(),
	}
}

// registered reports whether the image knows this node under all its addresses.
func registered(i *image.Image, node int32, endpoints []image.Endpoint) bool {
	broker := i.Broker(node)
	return broker != nil && endpoints != nil && slices.Equal(broker.Endpoints, endpoints)
}

func (r *resources) listenerSpec(l *kafkaListener) kit.Spec {
	address := l.settings.Bind
	if l.bound != nil {
		address = l.bound.String() // the port that clients know
	}
	configs := r.configs()
	return listener.Spec(listener.Options{
		Config: l.conn, Address: address, Paused: true, IsOpen: r.accepting.Load,
		MaxConnections: r.sockets, MaxPerHost: r.sockets, Sockets: r.security.sockets,
		PerHost: quotas.PerHost(func() (standard int, overrides string) {
			now := configs()
			return int(now.BrokerInt(kafka.MaxPerHost)), now.BrokerValue(kafka.MaxPerHostOverrides)
		}),
		OnAccept:   r.handles.Handles.Fit,
		DynamicMax: func() int { return int(configs().BrokerInt(kafka.MaxConnections)) },
		Events:     r.events, Shared: r.shared, Log: r.options.Log, Listen: r.options.listen(),
	})
}

// stopListeners stops all Kafka listeners, which closes their connections.
func (a *Actor) stopListeners(c *kit.Context) {
	for _, child := range a.children {
		if child.kafka {
			c.Stop(c.Self().Child(child.name))
		}
	}
}

// warnOfOpenListeners logs the listeners that give unauthenticated clients on other machines full access.
func (r *resources) warnOfOpenListeners(c *kit.Context) {
	if state := r.policy.State(); deniesByDefault(&state.Config) || len(state.WeakListeners) > 0 {
		return
	}
	var open []string
	for _, l := range r.listeners {
		address, real := l.bound.(*net.TCPAddr)
		if real && !address.IP.IsLoopback() && !l.settings.RequiresAuth() {
			open = append(open, l.settings.Name+" ("+address.String()+")")
		}
	}
	if len(open) > 0 {
		c.Log().Warn().Strs("listeners", open).Msg("no login is needed: whoever reaches this machine can " +
			"read and change everything; set sasl for a [[listeners]] entry, or bind to 127.0.0.1")
	}
}

func (r *resources) tunnelDialer() tunnel.Dialer {
	return tunnel.Dialer{
		NodeID: r.options.Config.NodeID, Listener: image.Embedded, Actor: r.child(nameTunnel), Links: r.links(),
	}
}

func (r *resources) tunnelSpec(paused bool) kit.Spec {
	settings := &r.options.Config
	return tunnel.Spec(tunnel.Options{
		NodeID: settings.NodeID, Paused: paused, MaxConnections: int(settings.Limits.Connections),
		IsOpen: r.accepting.Load, Shared: r.shared, Log: r.options.Log,
	})
}
