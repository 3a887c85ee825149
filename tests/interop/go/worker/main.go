package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
)

var statuses = map[string]kgo.AckStatus{
	"accept": kgo.AckAccept, "release": kgo.AckRelease, "reject": kgo.AckReject,
}

func main() {
	var hasFailed atomic.Bool
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[len(os.Args)-1], ",")...),
		kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err != nil {
					log.Print("acknowledge: ", result.Err)
					hasFailed.Store(true)
				}
			}
		}))
	if err != nil {
		log.Fatal(err)
	}
	for ctx, answers := context.Background(), bufio.NewScanner(os.Stdin); ; {
		fetches := client.PollFetches(ctx)
		// The client recovers by itself from the errors that a poll reports.
		fetches.EachError(func(_ string, _ int32, err error) { log.Print("poll: ", err) })
		jobs := fetches.Records()
		if len(jobs) == 0 {
			continue
		}
		if report(jobs); !answers.Scan() {
			return
		}
		hasFailed.Store(false)
		for i, verdict := range strings.Fields(answers.Text()) {
			jobs[i].Ack(statuses[verdict])
		}
		err := client.FlushAcks(ctx)
		fmt.Println("committed", err == nil && !hasFailed.Load())
	}
}

func report(jobs []*kgo.Record) {
	for _, job := range jobs {
		var headers []string
		for _, header := range job.Headers {
			headers = append(headers, header.Key+"="+string(header.Value))
		}
		fmt.Println("job", job.DeliveryCount(), job.Offset, job.Timestamp.UnixMilli(), string(job.Key),
			strings.Join(headers, ","), string(job.Value))
	}
	fmt.Println("polled")
}
