package broker

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/kit"
)

// memberTransport has the connections of a Group or of Workers, and the member's name across restarts.
//
// Only one process at a time runs a node, so the node id names the process. The members of one group in that
// process are told apart by the lowest free slot. A slot is a name in the host's process registry, which
// outlives restarts of the node as the members do.
type memberTransport struct {
	*connection.Pool
	host     *kit.HostSystem
	slot     int
	reserved *kit.HostPID
	process  atomic.Pointer[string] // nil before the first dial
}

func newMemberTransport(host *kit.HostSystem, kafka *kit.HostPID, group string, member kit.Address,
) *memberTransport {
	t := &memberTransport{host: host}
	for free := false; !free; {
		t.slot++
		name := fmt.Sprintf("%s/instance of %q %d", kafka.Id, group, t.slot)
		t.reserved, free = host.ProcessRegistry.Add(host.DeadLetter, name)
	}
	ask := hostedEndpoint(host, kafka)
	t.Pool = connection.NewPool(func(ctx context.Context) (connection.Endpoint, error) {
		endpoint, err := ask(ctx, describeEndpoint{member: member})
		if err == nil {
			t.process.Store(&endpoint.Process)
		}
		return endpoint, err
	})
	return t
}

// Instance serves kafkaclient.InstanceOf.
func (t *memberTransport) Instance() string {
	process := t.process.Load()
	if process == nil || *process == "" {
		return ""
	}
	return *process + "-" + strconv.Itoa(t.slot)
}

// releaseInstance frees the slot. A member that gets it next takes over the partitions of this one at once.
func (t *memberTransport) releaseInstance() {
	if t.reserved != nil {
		t.host.ProcessRegistry.Remove(t.reserved)
		t.reserved = nil
	}
}
