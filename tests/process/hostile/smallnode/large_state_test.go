package smallnode

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// A program takes a new group id for each run, and reads a topic with many partitions.
func TestGroupsOfWideTopicsFitInMemory(t *testing.T) {
	const container, partitions, refusals = 256 << 20, 1000, 200
	topics := []string{floodTopic}
	for kind, join := range map[string]func(s *clients.Socket, group string) (int, int, error){
		"consumer": func(s *clients.Socket, group string) (int, int, error) {
			return ask(s, &kmsg.ConsumerGroupHeartbeatRequest{
				Version: 1, Group: group, MemberID: group, RebalanceTimeoutMillis: 60_000, SubscribedTopicNames: topics,
				Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
			}, func(r *kmsg.ConsumerGroupHeartbeatResponse) (int, int, error) {
				accepted, refused, err := tally(protocol.GroupMaxSizeReached, r.ErrorCode)
				return accepted, refused, checkMessage(refused, r.ErrorMessage, err)
			})
		},
		"share": func(s *clients.Socket, group string) (int, int, error) {
			return ask(s, &kmsg.ShareGroupHeartbeatRequest{
				Version: 1, GroupID: group, MemberID: group, SubscribedTopicNames: topics,
			}, func(r *kmsg.ShareGroupHeartbeatResponse) (int, int, error) {
				accepted, refused, err := tally(protocol.GroupMaxSizeReached, r.ErrorCode)
				return accepted, refused, checkMessage(refused, r.ErrorMessage, err)
			})
		},
	} {
		t.Run(kind, func(t *testing.T) {
			v, _ := startSmall(t, t.TempDir(), fmt.Sprint("CHRONIK_MEMORY_LIMIT=", container/10*6),
				"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s", "GOGC=")
			v.createTopic(floodTopic, partitions, "1048588")
			v.createTopic(othersTopic, 1, "1048588")
			v.useAsNewClient("early")
			s, groups := v.dial(), 0
			defer func() { _ = s.Close() }() // The node stops next.
			for number, refused := 0, 0; refused < refusals && v.statusBytes("RssAnon:") <= container; number++ {
				more, fewer, err := join(s, fmt.Sprint("report-", number))
				must(t, err)
				if groups, refused = groups+more, refused+fewer; more == 0 {
					time.Sleep(20 * time.Millisecond) // The node catches up, and may take further groups.
				}
			}
			used := v.statusBytes("RssAnon:")
			if t.Logf("%d groups take %d MiB", groups, used>>20); groups == 0 || used == 0 || used > container {
				t.Errorf("want some groups on a running node within %d MiB", container>>20)
			}
			v.useAsNewClient("early")
		})
	}
}

// A deployment registers twelve schemas at once, each of almost the largest size.
func TestConcurrentLargeSchemasFitInMemory(t *testing.T) {
	const registrations, schemaBytes = 12, 1_000_000
	address, err := node.FreeAddress()
	must(t, err)
	v, _ := startSmall(t, t.TempDir(), "CHRONIK_REGISTRY_BIND="+address, "GOGC=")
	client := &http.Client{Timeout: node.Deadline, Transport: &http.Transport{DisableKeepAlives: true}}
	var requests sync.WaitGroup
	for number := range registrations {
		schema := wideSchema(number, schemaBytes)
		body, err := json.Marshal(map[string]string{"schemaType": "PROTOBUF", "schema": schema})
		must(t, err)
		requests.Go(func() {
			url := fmt.Sprintf("http://%s/subjects/wide-%d/versions", address, number)
			response, err := client.Post(url, "application/json", strings.NewReader(string(body)))
			if err != nil {
				t.Error(err)
				return
			}
			defer func() { _ = response.Body.Close() }() // It was only read.
			// On a slow machine, the last ones wait too long for their turn.
			text, err := io.ReadAll(response.Body)
			if err != nil || response.StatusCode != http.StatusOK && !strings.Contains(string(text), "is busy") {
				t.Errorf("got %s %.200s, %v", response.Status, text, err)
			}
		})
	}
	requests.Wait()
	// The peak includes the pages of the program's file, which the kernel can take back.
	peak := v.statusBytes("VmHWM:") - v.statusBytes("RssFile:")
	if t.Logf("the node has taken %d MiB", peak>>20); peak <= 0 || peak > smallMachine {
		t.Errorf("want a running node within %d MiB", smallMachine>>20)
	}
}

// wideSchema returns a Protobuf schema of at least so many bytes, with as many fields as fit.
func wideSchema(number, bytes int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "syntax = \"proto3\"; package p%d;\n", number)
	for message := 0; text.Len() < bytes; message++ {
		fmt.Fprintf(&text, "message M%d {", message)
		for field := 1; field <= 100; field++ {
			fmt.Fprintf(&text, "int32 f%d=%d;", field, field)
		}
		text.WriteString("}\n")
	}
	return text.String()
}
