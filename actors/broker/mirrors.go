package broker

import (
	"cmp"
	"context"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
)

func (r *resources) mirrorsSpec() kit.Spec {
	settings := &r.options.Config
	connector, simulated := r.options.Transport.(site.Connector)
	if !simulated {
		connector = site.Dialer{CredentialsFile: settings.Mirror.CredentialsFile, Dial: r.options.dial()}
	}
	return mirror.Spec(mirror.Options{
		Board: r.report.Mirrors, Connector: connector, Links: r.links(), Log: r.options.Log,
		MemoryBytes: int64(settings.Limits.RequestMemory) / 2, TakesCuts: !simulated,
	})
}

// askMirrors carries out a request of the HTTP listener about mirrors.
func (r *resources) askMirrors(ctx context.Context, request any) (any, error) {
	question := func(replyTo kit.Address) any { return mirror.Request{Body: request, ReplyTo: replyTo} }
	responded, err := kit.Ask[mirror.Responded](ctx, r.system, r.child(nameMirrors), question)
	return responded.Body, cmp.Or(err, responded.Err)
}
