package tunnel

import (
	"net"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Client is the authenticated user of a connection.
type Client struct {
	Principal string     // by Kafka's type and name: User:ann
	Address   string     // HOST:PORT, which ACLs, the audit log and the list of clients see
	Groups    acl.Groups // of the principal
}

// Enter asks the actor to serve Socket as a Kafka connection of Who. It is answered with Entered.
type Enter struct {
	Who      Client
	Listener string // image.Inside or image.Embedded
	Socket   net.Conn
	ReplyTo  kit.Address // may be zero
}

// Refuse implements kit.Request.
func (m Enter) Refuse(err error) {
	_ = m.Socket.Close() // Nothing can be done about an error.
	m.ReplyTo.Tell(Entered{Err: err})
}

// Entered answers Enter. After an error the socket is closed.
type Entered struct{ Err error }

// relayEnded says that a relayed connection from another node is over.
type relayEnded struct{ from end }

// drainExpired is the deadline of a listener.Drain.
type drainExpired struct{}
