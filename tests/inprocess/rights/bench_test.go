//go:build unix

package rights

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	benchTopic    = "team-77777"
	benchGroups   = 200
	roundRequests = 50
)

type creation = kmsg.CreateACLsRequestCreation

// BenchmarkAuthorization compares the CPU time of produce requests on a node with 100,000 ACLs, for a user in 200
// groups, with that on a node without ACLs. The nodes take turns, and cpu-ratio is the median over the rounds.
// Records are tiny and network and disk are in memory, so that little else adds to the cost of a request.
func BenchmarkAuthorization(b *testing.B) {
	for name, shape := range map[string]func(*creation, int){
		"topics":      func(c *creation, i int) { c.ResourceName = fmt.Sprint("team-", i) },
		"one-pattern": func(c *creation, i int) { c.Principal = fmt.Sprint("Group:g", i) },
		"prefixes": func(c *creation, i int) {
			c.ResourceName, c.ResourcePatternType = fmt.Sprint("team-", i), kmsg.ACLResourcePatternTypePrefixed
		},
	} {
		b.Run(name, func(b *testing.B) {
			open := producerOf(b, chroniktest.Start(b, chroniktest.Topics(1, benchTopic)), benchTopic, records(batch.Options{}))
			guarded := producerOf(b, startWithACLs(b, shape), benchTopic, records(batch.Options{}))
			for _, inFlight := range []int{1, 5, 50} {
				b.Run(fmt.Sprint("in-flight=", inFlight), func(b *testing.B) { compareCPU(b, open, guarded, inFlight) })
			}
		})
	}
}

// BenchmarkSchemaValidation compares the CPU time of uncompressed produce requests for a topic with schema
// validation with that for a topic without. The network is in memory, and the client only repeats a prepared
// frame, so nearly all of the time is the broker's. A round writes up to 22 MB to the temporary directory.
func BenchmarkSchemaValidation(b *testing.B) {
	for _, load := range []struct {
		level          string
		records, bytes int
	}{{"id", 1, 100}, {"id", 150, 100}, {"id", 1000, 100}, {"id", 16, 1000}, {"payload", 150, 100}} {
		b.Run(fmt.Sprintf("%s/%dx%dB", load.level, load.records, load.bytes), func(b *testing.B) {
			running := chroniktest.Start(b, chroniktest.SchemaRegistry(), chroniktest.Folder(b.TempDir()))
			client := running.Client(b)
			producerWith := func(level string) producer {
				createValidated(b, client, level, 1, level)
				text := make([]byte, load.bytes-schema.HeaderSize-2)
				value := append(binary.AppendVarint(schema.AppendHeader(nil, register(b, running, level, `"string"`)), int64(len(text))), text...)
				if err := client.ProduceSync(b.Context(), &kgo.Record{Topic: level, Value: value}).FirstErr(); err != nil {
					b.Fatal(err)
				}
				return producerOf(b, running, level, batchOf(batch.Options{}, slices.Repeat([][]byte{value}, load.records)...))
			}
			compareCPU(b, producerWith("off"), producerWith(load.level), 5)
		})
	}
}

func compareCPU(b *testing.B, open, guarded producer, inFlight int) {
	var with, without, ratios []float64
	random := rand.New(rand.NewPCG(1, 1))
	for b.Loop() {
		var used [2]float64
		// In a fixed order, periodic work such as starting a WAL file could always fall to the same side.
		for _, turn := range random.Perm(4) {
			used[turn%2] += []producer{open, guarded}[turn%2](b, inFlight) / 2
		}
		without, with, ratios = append(without, used[0]), append(with, used[1]), append(ratios, used[1]/used[0])
	}
	for unit, values := range map[string][]float64{"cpu-ns/with": with, "cpu-ns/without": without, "cpu-ratio": ratios} {
		slices.Sort(values)
		b.ReportMetric(values[len(values)/2], unit)
	}
	b.ReportMetric(0, "ns/op")
}

// startWithACLs starts a node on which only its groups allow the client to write to the topic.
func startWithACLs(b *testing.B, shape func(*creation, int)) *chroniktest.Broker {
	running := chroniktest.Start(b, chroniktest.Topics(1, benchTopic), chroniktest.Configure(func(c *config.Config) {
		c.Access.ACLs, c.Access.OpenUnruled, c.Access.SuperUsers = true, true, "User:root;Group:admins"
	}))
	var change acl.MemberChange
	for i := range benchGroups {
		change.Add = append(change.Add, acl.Member{Group: fmt.Sprint("g", i), Principal: clientPrincipal})
	}
	requests, all := []kmsg.Request{changingMembers(change)}, make([]creation, controller.MaxACLs)
	for i := range all {
		all[i] = creation{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: benchTopic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: fmt.Sprint("Group:g", i%benchGroups), Host: "*", Operation: acl.Write, PermissionType: kmsg.ACLPermissionTypeAllow,
		}
		shape(&all[i], i)
	}
	for some := range slices.Chunk(all, 5000) {
		requests = append(requests, &kmsg.CreateACLsRequest{Creations: some})
	}
	client := running.Client(b)
	defer client.Close()
	for _, request := range requests {
		answer, err := client.Request(b.Context(), request)
		if err != nil || codes(answer) != "" {
			b.Fatalf("got %v, %.200s", err, shown(answer))
		}
	}
	return running
}

// producer sends a round of requests, and returns the nanoseconds of CPU for each.
type producer func(b *testing.B, inFlight int) float64

func producerOf(b *testing.B, running *chroniktest.Broker, topic string, sent []byte) producer {
	check := func(_ int, err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	conn, err := running.Dial(b.Context(), "tcp", running.Addrs()[0])
	check(0, err)
	check(0, conn.SetDeadline(time.Now().Add(patience)))
	b.Cleanup(func() { _ = conn.Close() }) // Nothing more is sent.
	request := &kmsg.ProduceRequest{Version: 8, Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: sent}},
	}}}
	frame, reply := formatter.AppendRequest(nil, request, 1), make([]byte, 1024)
	cpu := func() int64 {
		var usage syscall.Rusage
		check(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return usage.Utime.Nano() + usage.Stime.Nano()
	}
	return func(running *testing.B, inFlight int) float64 {
		b = running
		frames, before := slices.Repeat(frame, inFlight), cpu()
		for i := range roundRequests {
			if i%inFlight == 0 {
				check(conn.Write(frames))
			}
			check(io.ReadFull(conn, reply[:4]))
			check(io.ReadFull(conn, reply[:binary.BigEndian.Uint32(reply)]))
		}
		used, answer := cpu()-before, request.ResponseKind()
		if check(0, answer.ReadFrom(reply[4:])); codes(answer) != "" {
			b.Fatal(codes(answer))
		}
		return float64(used) / roundRequests
	}
}
