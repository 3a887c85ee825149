package console

import (
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Person is an authenticated console user.
type Person struct {
	Principal string     // by Kafka's type and name: User:ann
	Address   string     // HOST:PORT of the browser, which ACLs may name
	Groups    acl.Groups // from the claim of the token with which the person has signed on
}

// Search asks for one step of a search in partitions that this node leads. It is answered with search.Found.
type Search struct {
	Who     Person
	Query   search.Query
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Search) Refuse(err error) { m.ReplyTo.Tell(search.Found{Err: err}) }
