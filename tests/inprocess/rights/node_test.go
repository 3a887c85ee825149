package rights

import (
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const (
	nodeID          = 1
	clientPrincipal = request.Anonymous
	patience        = time.Hour // of the bubble
)

// node is a broker with a client whom ACLs concern, and an administrator whom they do not.
type node struct {
	*testcluster.Node
	t      *testing.T
	conn   net.Conn // of the client
	sent   int32
	scenes int
	// owners has the prefixes of tenants with which the names of new scenes begin, by their type.
	owners map[kmsg.ACLResourceType]string
}

// startNode starts a node in a bubble, without disk and port.
func startNode(t *testing.T, changes ...func(*config.Config)) *node {
	return startWith(t, configure(changes...))
}

func configure(changes ...func(*config.Config)) func(*testcluster.Node) {
	return func(n *testcluster.Node) {
		n.Config.Groups.OffsetsPartitions, n.Config.Transactions.StatePartitions = 1, 1
		n.Config.Access.ACLs, n.Timeout = true, patience
		for _, change := range changes {
			change(&n.Config)
		}
	}
}

func startWith(t *testing.T, changes ...func(*testcluster.Node)) *node {
	c := testcluster.Start(t, 1, changes...).StopAtEnd(t)
	conn := must(c.Dial(t.Context(), "tcp", c.Nodes[0].Addr()))
	t.Cleanup(func() { _ = conn.Close() }) // Nothing more is sent.
	return &node{Node: c.Nodes[0], t: t, conn: conn}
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
	response, err := n.Request(r)
	if err != nil {
		n.t.Fatal(err)
	}
	return response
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
