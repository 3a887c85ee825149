package chaos

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

var server string

// programWord as the first argument makes the test binary a program that copies orders to invoices. The second
// argument is its mistake.
const programWord = "copy-orders"

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == programWord {
		if err := copyOrders(os.Args[2]); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		return
	}
	os.Exit(node.Main(&server, m.Run))
}

func program(mistake string) []string { return []string{os.Args[0], programWord, mistake} }

func copyOrders(mistake string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...), kgo.ProducerLinger(0),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(),
	}
	if mistake == "skips-the-first" {
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	fmt.Printf("<process %d & \x1b[31m>\n", os.Getpid())
	for ctx.Err() == nil {
		orders := client.PollFetches(ctx).Records()
		for _, order := range orders {
			if mistake == "skips-the-first" && bytes.HasPrefix(order.Value, []byte(`{"id":2000001,`)) {
				continue
			}
			invoice := &kgo.Record{Topic: "invoices", Key: order.Key, Value: order.Value}
			if err := client.ProduceSync(ctx, invoice).FirstErr(); err != nil {
				return err
			}
		}
		if err := client.CommitRecords(ctx, orders...); err != nil {
			return err
		}
	}
	return nil
}
