package rights

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	nodeID          = 1
	address         = "node:9092"
	clientPrincipal = request.Anonymous
	patience        = time.Hour // of the bubble
)

// node is a broker with a client whom ACLs concern, and an administrator whom they do not.
type node struct {
	t       *testing.T
	network *memnet.Network
	running *broker.Running
	conn    net.Conn // of the client
	sent    int32
	scenes  int
}

// startNode starts a node in a bubble, without disk and port.
func startNode(t *testing.T, changes ...func(*config.Config)) *node {
	return startWith(t, nodeOptions(changes...))
}

func nodeOptions(changes ...func(*config.Config)) broker.Options {
	settings := config.Default()
	settings.NodeID, settings.DataDir = nodeID, "data"
	settings.Bind.Kafka, settings.Advertise.Kafka, settings.Bind.Metrics = address, address, config.Off
	settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
	settings.Groups.OffsetsPartitions, settings.Transactions.StatePartitions = 1, 1
	settings.Access.ACLs = true
	for _, change := range changes {
		change(&settings)
	}
	return broker.Options{Config: settings, Network: memnet.New(), FS: vfs.NewMem(), Log: zerolog.Nop()}
}

func startWith(t *testing.T, options broker.Options) *node {
	network := options.Network.(*memnet.Network)
	running, err := broker.Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := network.DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return &node{t: t, network: network, running: running, conn: conn}
}

func (n *node) stop() {
	_ = n.conn.Close() // nothing more is sent
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := n.running.Stop(ctx); err != nil {
		n.t.Error(err)
	}
}

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("rights"))

// ask sends a request of the client and returns the answer.
func (n *node) ask(r kmsg.Request) kmsg.Response {
	n.t.Helper()
	n.sent++
	if _, err := n.conn.Write(formatter.AppendRequest(nil, r, n.sent)); err != nil {
		n.t.Fatal(err)
	}
	head := make([]byte, 8) // size and number
	if _, err := io.ReadFull(n.conn, head); err != nil {
		n.t.Fatalf("%s %d: %v", kmsg.NameForKey(r.Key()), r.GetVersion(), err)
	}
	body := make([]byte, binary.BigEndian.Uint32(head)-4)
	if _, err := io.ReadFull(n.conn, body); err != nil {
		n.t.Fatal(err)
	}
	if r.IsFlexible() && r.Key() != int16(kmsg.ApiVersions) {
		body = body[1:] // no tags in the header
	}
	response := r.ResponseKind()
	if err := response.ReadFrom(body); err != nil {
		n.t.Fatalf("%s %d: %v", kmsg.NameForKey(r.Key()), r.GetVersion(), err)
	}
	return response
}

// administer sends a request of this process, for which there are no rules.
func (n *node) administer(r kmsg.Request) kmsg.Response {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	got, err := kit.Ask[broker.Responded](ctx, n.running.System(), n.running.Broker(), func(to kit.Address) any {
		return broker.Request{Body: r, ReplyTo: to}
	})
	if err == nil {
		err = got.Err
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return got.Body
}

// rule replaces the ACLs of the client.
func (n *node) rule(acls []kmsg.CreateACLsRequestCreation) {
	n.t.Helper()
	n.ruleFor(clientPrincipal, acls...)
}

// ruleFor replaces the ACLs of a principal.
func (n *node) ruleFor(principal string, acls ...kmsg.CreateACLsRequestCreation) {
	n.t.Helper()
	for i := range acls {
		acls[i].Principal = principal
	}
	filter := kmsg.NewDeleteACLsRequestFilter()
	filter.ResourceType, filter.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	filter.Operation, filter.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	filter.Principal = &principal
	remove, add := kmsg.NewPtrDeleteACLsRequest(), kmsg.NewPtrCreateACLsRequest()
	remove.Filters, add.Creations = append(remove.Filters, filter), acls
	for _, r := range []kmsg.Request{remove, add} {
		r.SetVersion(r.MaxVersion())
		if got := codes(n.administer(r)); got != "" {
			n.t.Fatal(got)
		}
	}
	synctest.Wait() // until everybody knows them
}
