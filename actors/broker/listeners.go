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
	"github.com/chronik-go/chronik/actors/metadata/policy"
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

// kafkaListeners are the Kafka listeners of a node. The node registers no endpoint before it is admitted and
// all listeners are bound, and a listener that is restarted keeps its port.
type kafkaListeners struct {
	self     int32
	all      []*kafkaListener // beginning with the listener of bind.kafka
	admitted bool             // The node may register; see package policyactor.
}

func newKafkaListeners(settings *config.Config) *kafkaListeners {
	ls := &kafkaListeners{self: settings.NodeID}
	for _, l := range settings.KafkaListeners() {
		ls.all = append(ls.all, &kafkaListener{settings: l})
	}
	return ls
}

// advertised returns the advertised endpoints, or nil until all listeners are bound.
func (ls *kafkaListeners) advertised() (endpoints []image.Endpoint) {
	for _, l := range ls.all {
		if l.bound == nil {
			return nil
		}
		endpoints = append(endpoints, l.endpoint)
	}
	return endpoints
}

// endpoints returns the endpoints that the node registers, or nil until it is admitted and all listeners are
// bound. A registration needs an endpoint, so a node without listeners has its pseudo-address.
func (ls *kafkaListeners) endpoints() []image.Endpoint {
	if !ls.admitted {
		return nil
	}
	if len(ls.all) == 0 {
		return []image.Endpoint{image.InsideOf(ls.self)}
	}
	return ls.advertised()
}

// first returns the bound address of the first listener, which Ready.Kafka reports.
func (ls *kafkaListeners) first() net.Addr {
	if len(ls.all) == 0 {
		return nil
	}
	return ls.all[0].bound
}

// noteBound records a listener's address, and reports whether the listener has been bound before.
func (ls *kafkaListeners) noteBound(m listener.Bound) (rebound bool, err error) {
	l := ls.all[slices.IndexFunc(ls.all, func(l *kafkaListener) bool { return l.settings.Name == m.Name })]
	if m.Err != nil {
		return false, fmt.Errorf("listen for Kafka clients on %s: %w", l.settings.Bind, explainBindError(m.Err))
	}
	rebound = l.bound != nil
	l.bound, l.endpoint = m.Addr, advertised(&l.settings, m.Addr)
	return rebound, nil
}

// onBound has the metadata actor register the advertised endpoints, once all listeners are bound.
func (a *Actor) onBound(c *kit.Context, m listener.Bound) {
	rebound, err := a.node.listeners.noteBound(m)
	if err != nil {
		a.onFatal(c, err)
		return
	}
	a.announce(c)
	a.maybeReportOpen()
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

// areRegistered reports whether the image knows this node under all its addresses.
func (ls *kafkaListeners) areRegistered(i *image.Image) bool {
	broker, endpoints := i.Broker(ls.self), ls.endpoints()
	return broker != nil && endpoints != nil && slices.Equal(broker.Endpoints, endpoints)
}

func (r *resources) listenerSpec(l *kafkaListener) kit.Spec {
	address := l.settings.Bind
	if l.bound != nil {
		address = l.bound.String() // the port that clients know
	}
	configs := r.configs()
	return listener.Spec(listener.Options{
		Config: l.conn, Address: address, Paused: true,
		MaxConnections: r.budgets.sockets, Sockets: r.security.sockets,
		PerHost: quotas.PerHost(func() (standard int, overrides string) {
			now := configs()
			return int(now.BrokerInt(kafka.MaxPerHost)), now.BrokerValue(kafka.MaxPerHostOverrides)
		}),
		OnAccept:   r.storage.handles.Fit,
		DynamicMax: func() int { return int(configs().BrokerInt(kafka.MaxConnections)) },
		Events:     r.root, Shared: r.shared, Log: r.options.Log, Listen: r.options.listen(),
	})
}

// warnIfOpen logs the listeners that give unauthenticated clients on other machines full access.
func (ls *kafkaListeners) warnIfOpen(c *kit.Context, state *policy.State) {
	if deniesByDefault(&state.Config) || len(state.WeakListeners) > 0 {
		return
	}
	var open []string
	for _, l := range ls.all {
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
		NodeID: r.self, Listener: image.Embedded, Actor: r.child(nameTunnel), Links: r.links(),
	}
}

func (r *resources) tunnelSpec(paused bool) kit.Spec {
	settings := &r.options.Config
	return tunnel.Spec(tunnel.Options{
		NodeID: settings.NodeID, Paused: paused, MaxConnections: int(settings.Limits.Connections),
		Shared: r.shared, Log: r.options.Log,
	})
}
