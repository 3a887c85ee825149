package arch

import (
	"context"
	"net/http"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
)

// onlooker is a console whose only person connects to the node, says nothing, and searches in no topic.
type onlooker struct{ http.Handler }

func (onlooker) Close() {}

func look(host *console.Host) console.Pages {
	who := console.Person{Principal: console.Nobody, Address: "127.0.0.1:1"}
	_, _ = host.Dial(context.Background(), who, console.Address(host.NodeID)) // it ends with the node
	host.Actor.Tell(console.Search{Who: who, Query: search.Query{Topic: "none", Most: 1}})
	return onlooker{http.NotFoundHandler()}
}
