package conn

import (
	"encoding/binary"
	"errors"
	"io"
	"math"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// held is a broker with quotas whose connections run in virtual time.
type held struct {
	*requesttest.Broker
	t       *testing.T
	shared  *Shared
	set     atomic.Pointer[quotas.Set]
	network net.Listener
	dial    func() (net.Conn, error)
	open    []kit.Address
}

// inVirtualTime runs a test with a broker that has the topic orders.
func inVirtualTime(t *testing.T, test func(h *held)) {
	synctest.Test(t, func(t *testing.T) {
		h := &held{Broker: requesttest.New(t, vfs.NewMem()), t: t}
		h.CreateTopic("orders", 1, nil)
		h.Env.Quotas = quota.New(h.set.Load, quota.Options{Now: h.Env.Now})
		sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(8<<20)
		h.shared = &Shared{
			Env: h.Env, Budget: memory, Sessions: sessions,
			Metrics: NewMetrics(prometheus.NewRegistry(), sessions, memory),
		}
		network := memnet.New()
		var err error
		if h.network, err = network.Listen(t.Context(), "tcp", "10.0.0.1:1"); err != nil {
			t.Fatal(err)
		}
		defer h.network.Close()
		h.dial = func() (net.Conn, error) { return network.DialContext(t.Context(), "tcp", "10.0.0.1:1") }
		test(h)
	})
}

// limitID holds each client id to a limit.
func (h *held) limitID(k quotas.Key, value float64) {
	h.set.Store(h.set.Load().With(quotas.Entity{ClientID: quotas.Default}, k, value))
}

// heldClient has one connection. It pays no heed to how long it is told to wait.
type heldClient struct {
	net.Conn
	t      *testing.T
	format *kmsg.RequestFormatter
	actor  kit.Address
}

func (h *held) connect(id string) *heldClient {
	h.t.Helper()
	near, err := h.dial()
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = near.Close() })
	far, err := h.network.Accept()
	if err != nil {
		h.t.Fatal(err)
	}
	far = fromHost{far}
	h.open = append(h.open, h.System.Spawn("conn-"+string(rune('a'+len(h.open))),
		Spec(h.shared, far, &ListenerConfig{Name: "test"}, kittest.NoLog)))
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(id))
	return &heldClient{Conn: near, t: h.t, format: format, actor: h.open[len(h.open)-1]}
}

func (c *heldClient) send(r kmsg.Request) {
	if _, err := c.Write(c.format.AppendRequest(nil, r, 1)); err != nil {
		c.t.Error(err)
	}
}

// receive returns the response and for how long the client is told to wait.
func (c *heldClient) receive(r kmsg.Request) (kmsg.Response, time.Duration) {
	var prefix [4]byte
	if _, err := io.ReadFull(c, prefix[:]); err != nil {
		c.t.Error(err)
		return nil, 0
	}
	frame := make([]byte, binary.BigEndian.Uint32(prefix[:]))
	if _, err := io.ReadFull(c, frame); err != nil {
		c.t.Error(err)
		return nil, 0
	}
	response := r.ResponseKind()
	response.SetVersion(r.GetVersion())
	body := frame[4:]
	if r.IsFlexible() {
		body = body[1:]
	}
	if err := response.ReadFrom(body); err != nil {
		c.t.Error(err)
	}
	wait, _ := response.(kmsg.ThrottleResponse).Throttle()
	return response, time.Duration(wait) * time.Millisecond
}

func (c *heldClient) ask(r kmsg.Request) (kmsg.Response, time.Duration) {
	c.send(r)
	return c.receive(r)
}

// fromHost is a connection from an address of the network.
type fromHost struct{ net.Conn }

func (fromHost) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 0, 0, 2), Port: 5000} }

func writing(bytes int) *kmsg.ProduceRequest {
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = 9, -1, 5000
	p := kmsg.NewProduceRequestTopicPartition()
	p.Records = batch.Build(batch.Options{}, batch.Record{Value: make([]byte, bytes)})
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{p}}}
	return r
}

// reading fetches without a session.
func reading(offset int64) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.SessionEpoch, r.MinBytes, r.MaxBytes = 12, finalEpochOfClients, 1, 50<<20
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes = offset, 10<<20
	r.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return r
}

const finalEpochOfClients = -1

// A producer and a consumer that go as fast as they can, over two connections each and for 30 s, get what their
// quotas allow within 5 %. A neighbour is answered at once all the time.
func TestProducersAndConsumersKeepToTheirQuotas(t *testing.T) {
	inVirtualTime(t, func(h *held) {
		const rate, seconds, size = 100_000, 30, 2000
		h.Append("orders", 0, "")
		for range 40 {
			h.Append("orders", 0, string(make([]byte, 10_000)))
		}
		h.limitID(quotas.ProducerByteRate, rate)
		h.limitID(quotas.ConsumerByteRate, rate)
		free := quotas.Entity{ClientID: quotas.Named("neighbour")}
		h.set.Store(h.set.Load().With(free, quotas.ProducerByteRate, 1e12).With(free, quotas.ConsumerByteRate, 1e12))
		end := time.Now().Add(seconds * time.Second)
		var written, read atomic.Int64
		done := make(chan struct{}, 4)
		for range 2 {
			producer, consumer := h.connect("p"), h.connect("c")
			go func() {
				for r := writing(size); time.Now().Before(end); written.Add(size) {
					producer.ask(r)
				}
				done <- struct{}{}
			}()
			go func() {
				for time.Now().Before(end) {
					got, _ := consumer.ask(reading(1))
					for _, topic := range got.(*kmsg.FetchResponse).Topics {
						read.Add(int64(len(topic.Partitions[0].RecordBatches)))
					}
				}
				done <- struct{}{}
			}()
		}
		for neighbour := h.connect("neighbour"); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			begun := time.Now()
			_, one := neighbour.ask(writing(size))
			_, two := neighbour.ask(reading(39))
			if took := time.Since(begun); took > 0 || one > 0 || two > 0 {
				t.Errorf("the neighbour waits %v, and is told %v and %v", took, one, two)
			}
		}
		for range cap(done) {
			<-done
		}
		for name, bytes := range map[string]int64{"written": written.Load(), "read": read.Load()} {
			if off := float64(bytes)/rate/seconds - 1; math.Abs(off) > 0.05 {
				t.Errorf("%s: %d bytes, %.1f %% off", name, bytes, 100*off)
			}
		}
	})
}

// Who is held keeps no memory, is answered again when the time is over, and holds up only that connection.
func TestAHeldClientWaitsAlone(t *testing.T) {
	inVirtualTime(t, func(h *held) {
		h.limitID(quotas.ProducerByteRate, 1000)
		c, other := h.connect("p"), h.connect("p")
		begun := time.Now()
		_, wait := c.ask(writing(4000))
		if wait < 3*time.Second || wait > 4*time.Second || time.Since(begun) > 0 {
			t.Errorf("told to wait %v, after %v", wait, time.Since(begun))
		}
		go c.send(writing(60_000))
		time.Sleep(time.Second)
		if used := h.shared.Budget.Used(); used > 0 {
			t.Errorf("a held client keeps %d bytes", used)
		}
		beat := kmsg.NewPtrListOffsetsRequest()
		beat.Version = 7
		if _, told := other.ask(beat); told > 0 || time.Since(begun) > time.Second {
			t.Errorf("another connection is held too: %v", told)
		}
		c.receive(writing(1))
		if took := time.Since(begun); took < wait || took > wait+time.Millisecond {
			t.Errorf("went on after %v, want %v", took, wait)
		}
	})
}

// KIP-219: a fetch that comes when other connections have used up the quota gets an empty answer, and its
// session goes on.
func TestFetchesOfAUsedUpQuotaAreEmpty(t *testing.T) {
	inVirtualTime(t, func(h *held) {
		h.Append("orders", 0, string(make([]byte, 5000)))
		first := reading(0)
		first.SessionEpoch = 0
		c, other := h.connect("c"), h.connect("c")
		opened, _ := c.ask(first)
		next := kmsg.NewPtrFetchRequest()
		next.Version, next.SessionID, next.MaxBytes = 12, opened.(*kmsg.FetchResponse).SessionID, 1<<20
		h.limitID(quotas.ConsumerByteRate, 1000)
		if _, wait := other.ask(reading(0)); wait < 4*time.Second {
			t.Errorf("the first is told to wait %v", wait)
		}
		for epoch := int32(1); epoch <= 2; epoch++ {
			next.SessionEpoch = epoch
			got, wait := c.ask(next)
			r := got.(*kmsg.FetchResponse)
			empty, goesOn := len(r.Topics) == 0, r.ErrorCode == 0 && r.SessionID == next.SessionID
			if empty != (epoch == 1) || !goesOn || wait == 0 {
				t.Errorf("epoch %d: got %+v, %v", epoch, r, wait)
			}
		}
		time.Sleep(time.Minute)
		other.ask(reading(0))
		full, wait := h.connect("c").ask(first)
		if r := full.(*kmsg.FetchResponse); len(r.Topics) != 0 || r.SessionID != 0 || r.ErrorCode != 0 || wait == 0 {
			t.Errorf("got %+v, %v", r, wait)
		}
	})
}

func TestAHeldConnectionEndsAtOnceWhenItShould(t *testing.T) {
	inVirtualTime(t, func(h *held) {
		h.limitID(quotas.ProducerByteRate, 1000)
		for _, stop := range []func(c *heldClient){
			func(c *heldClient) { c.actor.Tell(Drain{Within: time.Minute}) },
			func(c *heldClient) { h.System.Stop(c.actor) },
		} {
			c := h.connect("p")
			c.ask(writing(60_000))
			begun := time.Now()
			go func() { _, _ = c.Write(make([]byte, 4)) }() // the reader holds it back with something at hand
			time.Sleep(time.Millisecond)
			stop(c)
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Errorf("got %v", err)
			}
			_ = c.Close()
			synctest.Wait()
			if took := time.Since(begun); took > lingerTime {
				t.Errorf("took %v", took)
			}
		}
	})
}

func TestConnectionsThatComeTooFastEndLate(t *testing.T) {
	inVirtualTime(t, func(h *held) {
		h.set.Store(h.set.Load().With(quotas.Entity{IP: quotas.Default}, quotas.ConnectionCreationRate, 2))
		asked := kmsg.NewPtrApiVersionsRequest()
		asked.Version = 2
		for range 20 {
			h.connect("c").ask(asked)
		}
		begun := time.Now()
		if _, err := h.connect("c").Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("got %v, want the end of the connection", err)
		}
		if took := time.Since(begun); took != 500*time.Millisecond {
			t.Errorf("ended after %v, want 500ms", took)
		}
		h.connect("c").ask(asked)
	})
}

// Virtual time does not pass while an actor works, so this test takes real time, a little.
func TestCPUTimeCounts(t *testing.T) {
	if wait := secondAnswer(t, &ListenerConfig{Name: "test"}); wait <= 0 || wait > time.Second {
		t.Errorf("told to wait %v, want up to a second", wait)
	}
}

// Before the login nobody knows whose quota counts. One that all such clients share would let them hold up each
// other's logins.
func TestNobodyIsHeldBeforeTheLogin(t *testing.T) {
	logins := login.New(login.Options{Mechanisms: []string{login.Plain}})
	if wait := secondAnswer(t, &ListenerConfig{Name: "test", Authenticator: logins}); wait != 0 {
		t.Errorf("told to wait %v", wait)
	}
}

// secondAnswer returns how long a client is told to wait that has used up all CPU time with a question.
func secondAnswer(t *testing.T, listenerConfig *ListenerConfig) time.Duration {
	b := requesttest.New(t, vfs.NewMem())
	everybody := quotas.Entity{User: quotas.Default}
	set := (*quotas.Set)(nil).With(everybody, quotas.RequestPercentage, 1e-6)
	b.Env.Quotas = quota.New(func() *quotas.Set { return set }, quota.Options{})
	sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(1<<20)
	shared := &Shared{
		Env: b.Env, Budget: memory, Sessions: sessions, Metrics: NewMetrics(nil, sessions, memory),
	}
	near, far := net.Pipe()
	b.System.Spawn("conn-1", Spec(shared, far, listenerConfig, kittest.NoLog))
	c := &heldClient{Conn: near, t: t, format: kmsg.NewRequestFormatter()}
	defer near.Close()
	r := kmsg.NewPtrApiVersionsRequest()
	r.Version = 2
	c.ask(r)
	_, wait := c.ask(r)
	return wait
}
