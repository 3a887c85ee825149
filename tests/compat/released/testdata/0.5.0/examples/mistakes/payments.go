package mistakes

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Pay writes a payment. The client retries it if the response is lost.
func Pay(ctx context.Context, client *kgo.Client, account, payment []byte) error {
	return client.ProduceSync(ctx, &kgo.Record{Key: account, Value: payment}).FirstErr()
}

// PaymentOptionsWithoutIdempotence configure a client whose retry stores a payment twice if the first attempt
// was stored too.
func PaymentOptionsWithoutIdempotence() []kgo.Opt {
	return append(PaymentOptions(), kgo.DisableIdempotentWrite())
}

// PaymentOptions configure an idempotent client, whose retries the broker recognizes.
func PaymentOptions() []kgo.Opt {
	return []kgo.Opt{kgo.DefaultProduceTopic("payments"), kgo.RequiredAcks(kgo.AllISRAcks())}
}
