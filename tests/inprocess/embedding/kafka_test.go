package embedding

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// TestRemotePipeline runs against the Apache Kafka at CHRONIK_KAFKA_ADDRESS, and otherwise against Chronik.
// If CHRONIK_KAFKA_CLASSPATH also names the jars of kafka-tools, a Java consumer shares a group with the actors.
func TestRemotePipeline(t *testing.T) {
	address := os.Getenv("CHRONIK_KAFKA_ADDRESS")
	if address == "" {
		synctest.Test(t, func(t *testing.T) {
			p, _ := connectRemote(startCluster(t, 3)[0], broker.RemoteOptions{})
			runPipeline(p)
		})
		return
	}
	p := newProgram(t, nil)
	p.kafka = p.system.Root.Spawn(broker.Remote(broker.RemoteOptions{Seeds: []string{address}}))
	must(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err)
	runPipeline(p)
	if classpath := os.Getenv("CHRONIK_KAFKA_CLASSPATH"); classpath != "" {
		shareWithJava(p, address, classpath)
	}
}

// temporaryTopic creates a topic with a new name, and returns the options of a group with that name.
func (p *program) temporaryTopic() broker.GroupOptions {
	name, admin := fmt.Sprintf("chronik-test-%x", rand.Uint64()), p.admin()
	p.createTopic(name, 4, "max.message.bytes=10000")
	p.t.Cleanup(func() {
		_, err := admin.DeleteTopic(context.Background(), name)
		must(p.t, err)
	})
	return broker.GroupOptions{Name: name, Topics: []string{name}}
}

// runPipeline copies a topic exactly once, while children panic, transactions abort and members change.
func runPipeline(p *program) {
	input, output := p.temporaryTopic(), p.temporaryTopic()
	input.ExactlyOnce, input.MaxRecords = true, 25
	var calls atomic.Int64
	copyBatch := func(c actor.Context, batch broker.Batch) {
		done := forward(batch, output.Name)
		switch calls.Add(1) % 9 {
		case 3:
			panic("before Done")
		case 6:
			done.Output = append(done.Output, broker.Send{Topic: output.Name, Value: make([]byte, 20_000)})
		}
		c.Respond(done)
	}
	var got collector
	reader, first := p.group(output, got.handle), p.group(input, copyBatch)
	p.sendNumbers(input.Name, 0, 300)
	got.expectNumbers(p.t, 0, 300)
	second, stop := p.group(input, copyBatch), broker.Stop{Within: time.Minute}
	must(p.t, ask[broker.Stopped](p, first, stop).Err)
	p.sendNumbers(input.Name, 300, 600)
	got.expectNumbers(p.t, 0, 600)
	must(p.t, ask[broker.Stopped](p, second, stop).Err)
	must(p.t, ask[broker.Stopped](p, reader, stop).Err)
}

func shareWithJava(p *program, address, classpath string) {
	t, options, admin := p.t, p.temporaryTopic(), p.admin()
	var ours collector
	var theirs testcluster.Log
	p.group(options, ours.handle)
	java := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", classpath,
		"org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", address, "--topic", options.Name,
		"--group", options.Name, "--from-beginning", "--command-property", "group.protocol=consumer")
	java.Stdout, java.Stderr = &theirs, p.log
	must(t, java.Start())
	t.Cleanup(func() { _ = java.Wait() }) // the end of the test kills it
	eventually(t, "both members have their partitions", func() bool {
		groups, err := admin.DescribeConsumerGroups(t.Context(), options.Name)
		group := groups[options.Name]
		return err == nil && group.State == "Stable" && len(group.Members) == 2
	})
	p.sendNumbers(options.Name, 0, 200)
	var values []string
	eventually(t, "all records have arrived", func() bool {
		values = strings.Split(theirs.String(), "\n")
		values = values[:len(values)-1]
		for _, record := range ours.all() {
			values = append(values, string(record.Value))
		}
		return len(values) >= 200
	})
	slices.Sort(values)
	if n := len(ours.all()); n == 0 || n == 200 || len(values) != 200 || len(slices.Compact(values)) != 200 {
		t.Errorf("the actors got %d of the values %v, want a part of 200 different ones", n, values)
	}
}
