package broker

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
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
	for _, one := range settings.KafkaListeners() {
		all = append(all, &kafkaListener{settings: one})
	}
	return all
}

// of returns the listener whose actor has the given name, or nil.
func (ls kafkaListeners) of(name string) *kafkaListener {
	listener, is := strings.CutPrefix(name, listenerPrefix)
	if !is {
		return nil
	}
	for _, one := range ls {
		if one.settings.Name == listener {
			return one
		}
	}
	return nil
}

// names returns the names of the listeners' actors, and of the tunnel actor, which opens, drains and stops
// with them.
func (ls kafkaListeners) names() []string {
	names := make([]string, len(ls))
	for i, one := range ls {
		names[i] = listenerPrefix + one.settings.Name
	}
	return append(names, nameTunnel)
}

// bound reports whether all listeners have bound their addresses.
func (ls kafkaListeners) bound() bool {
	return !slices.ContainsFunc(ls, func(one *kafkaListener) bool { return one.bound == nil })
}

// endpoints returns the advertised endpoints, or nil until all listeners are bound.
func (ls kafkaListeners) endpoints() []image.Endpoint {
	if !ls.bound() {
		return nil
	}
	endpoints := make([]image.Endpoint, len(ls))
	for i, one := range ls {
		endpoints[i] = one.endpoint
	}
	return endpoints
}

// endpoints returns the endpoints that the node registers, or nil until all listeners are bound. A
// registration needs an endpoint, so a node without listeners has its pseudo-address.
func (a *Actor) endpoints() []image.Endpoint {
	if len(a.listeners) == 0 {
		return []image.Endpoint{image.InsideOf(a.options.Config.NodeID)}
	}
	return a.listeners.endpoints()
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
	name := listenerPrefix + m.Name
	one := a.listeners.of(name)
	if m.Err != nil {
		a.onFatal(c, fmt.Errorf("listen for Kafka clients on %s: %w", one.settings.Bind, explainBindError(m.Err)))
		return
	}
	rebound := one.bound != nil
	one.bound = m.Addr
	one.endpoint = advertised(&one.settings, m.Addr)
	if endpoints := a.listeners.endpoints(); endpoints != nil {
		c.Self().Child(nameMetadata).Tell(metadata.Announce{Endpoints: endpoints})
	}
	if rebound && a.phase == serving {
		c.Self().Child(name).Tell(listener.Open{})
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

func (a *Actor) listenerSpec(c *kit.Context, one *kafkaListener) kit.Spec {
	address := one.settings.Bind
	if one.bound != nil {
		address = one.bound.String() // the port that clients know
	}
	configs := a.configs()
	return listener.Spec(listener.Options{
		Config: one.conn, Address: address, Paused: true,
		MaxConnections: a.sockets, MaxPerHost: a.sockets, Sockets: a.security.sockets,
		PerHost: quotas.PerHost(func() (standard int, overrides string) {
			now := configs()
			return int(now.BrokerInt(kafka.MaxPerHost)), now.BrokerValue(kafka.MaxPerHostOverrides)
		}),
		OnAccept:   a.handles.Handles.Fit,
		DynamicMax: func() int { return int(configs().BrokerInt(kafka.MaxConnections)) },
		Events:     c.Self(), Shared: a.shared, Log: a.options.Log, Listen: a.options.listen(),
	})
}

// tellListeners sends a message to all Kafka listeners.
func (a *Actor) tellListeners(c *kit.Context, message any) {
	for _, name := range a.listeners.names() {
		c.Self().Child(name).Tell(message)
	}
}

// stopListeners stops all Kafka listeners, which closes their connections.
func (a *Actor) stopListeners(c *kit.Context) {
	for _, name := range a.listeners.names() {
		c.Stop(c.Self().Child(name))
	}
}

// drainListeners asks all listeners to drain. The tunnel actor goes by image.Inside, which no listener can.
func (a *Actor) drainListeners(c *kit.Context, within time.Duration) {
	a.undrained = a.listeners.names()
	if a.schemas != nil {
		a.undrained = append(a.undrained, nameRegistryHTTP)
	}
	for _, actor := range a.undrained {
		c.Self().Child(actor).Tell(listener.Drain{Name: listenerOf(actor), Within: within, ReplyTo: c.Self()})
	}
}

func listenerOf(actor string) string {
	if name, is := strings.CutPrefix(actor, listenerPrefix); is {
		return name
	}
	if actor == nameRegistryHTTP {
		return "schema registry" // The name of a Kafka listener has no space.
	}
	return image.Inside
}

// drained marks the named listener as drained, and reports whether all listeners are. A listener that has
// failed counts as drained.
func (a *Actor) drained(c *kit.Context, name string) bool {
	a.undrained = slices.DeleteFunc(a.undrained, func(actor string) bool {
		return listenerOf(actor) == name || !a.alive(c, actor)
	})
	return len(a.undrained) == 0
}

// warnOfOpenListeners logs the listeners that give unauthenticated clients on other machines full access.
func (a *Actor) warnOfOpenListeners(c *kit.Context) {
	if access := &a.options.Config.Access; access.ACLs && !access.OpenUnruled {
		return
	}
	var open []string
	for _, one := range a.listeners {
		address, real := one.bound.(*net.TCPAddr)
		if real && !address.IP.IsLoopback() && !one.settings.RequiresAuth() {
			open = append(open, one.settings.Name+" ("+address.String()+")")
		}
	}
	if len(open) > 0 {
		c.Log().Warn().Strs("listeners", open).Msg("no login is needed: whoever reaches this machine can " +
			"read and change everything; set sasl for a [[listeners]] entry, or bind to 127.0.0.1")
	}
}
