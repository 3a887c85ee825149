package mistakes

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// SignUpIgnoringErrors confirms a sign-up that the broker has refused. Flush waits for the record, and does
// not report what became of it.
func SignUpIgnoringErrors(ctx context.Context, client *kgo.Client, user, profile []byte) error {
	client.Produce(ctx, &kgo.Record{Topic: "signups", Key: user, Value: profile}, nil)
	return client.Flush(ctx)
}

// SignUp confirms a sign-up only if the broker has acknowledged it.
func SignUp(ctx context.Context, client *kgo.Client, user, profile []byte) error {
	return client.ProduceSync(ctx, &kgo.Record{Topic: "signups", Key: user, Value: profile}).FirstErr()
}
