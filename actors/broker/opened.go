package broker

import (
	"context"
	"fmt"
	"net"

	"github.com/chronik-go/chronik/actors/config"
)

// maybeReportOpen calls Options.OnOpen once the node has done all that it can do without other nodes. A
// standalone node needs none, so it reports when it serves.
func (a *Actor) maybeReportOpen() {
	r := a.node
	if r.options.onOpen == nil || !a.phase.isBetween(joining, serving) {
		return
	}
	hasKafka := len(r.listeners.all) == 0 || r.listeners.advertised() != nil
	hasHTTP := r.options.Config.Bind.Metrics == config.Off || r.http != nil
	if a.phase == serving || r.raft != nil && hasKafka && hasHTTP {
		r.options.onOpen(r.security)
		r.options.onOpen = nil
	}
}

// probeRegistryPort fails if the port of the schema registry cannot be bound. The registry binds it only
// after the elections, which is too late for Options.OnOpen. Keeping the socket until then would make clients
// wait in its backlog, instead of turning to another node.
func (o *Options) probeRegistryPort(ctx context.Context) error {
	if !o.Config.Registry.IsOn() {
		return nil
	}
	address, listen := o.Config.Registry.Bind, o.listen()
	if listen == nil {
		listen = new(net.ListenConfig).Listen
	}
	socket, err := listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("listen for the schema registry on %s (registry.bind): %w", address,
			explainBindError(err))
	}
	return socket.Close()
}
