package stage

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// AbandonTransaction makes the topic ledger. Its first record is in a transaction whose producer has gone,
// with the transactional id Hostile, and three records are behind that.
func (s *Stage) AbandonTransaction(ctx context.Context) error {
	plain, err := s.Client(kgo.DefaultProduceTopic("ledger"))
	if err != nil {
		return err
	}
	defer plain.Close()
	if _, err := kadm.NewClient(plain).CreateTopic(ctx, 1, count, nil, "ledger"); err != nil {
		return err
	}
	producer, err := s.Client(kgo.DefaultProduceTopic("ledger"), kgo.TransactionalID(Hostile),
		kgo.TransactionTimeout(15*time.Minute))
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	if err := producer.ProduceSync(ctx, kgo.StringRecord("pending")).FirstErr(); err != nil {
		return err
	}
	return plain.ProduceSync(ctx, kgo.StringRecord("one"), kgo.StringRecord("two"), kgo.StringRecord("three")).
		FirstErr()
}
