package conn_test

import (
	"errors"
	"io"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

type fault = requestfault.Fault

// injected is a code that the test server never returns by itself.
const injected = protocol.PolicyViolation

func (s *server) arm(f fault) int {
	s.t.Helper()
	id, err := s.shared.Faults.Add(f)
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

func (s *server) end(topic string, partition int32) protocol.Offset {
	return s.Replica(topic, partition).View().End()
}

// withOrders runs a test in virtual time, with a server that has the topic orders with two partitions.
func withOrders(t *testing.T, test func(*testing.T, *server, *client)) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("orders", 2, nil)
		test(t, s, s.dial())
	})
}

func order(partition int32) *kmsg.ProduceRequest {
	return produceOf(13, -1, "orders", partition, batchOf("v"))
}

// populate gives each list of a request one entry, and names the topic and the group orders throughout.
func populate(v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[[16]byte]():
		v.Set(reflect.ValueOf([16]byte(requesttest.TopicID("orders"))))
	case v.Type() == reflect.TypeFor[kmsg.ConfigResourceType]():
		v.SetInt(int64(kmsg.ConfigResourceTypeTopic))
	case v.Kind() == reflect.String:
		v.SetString("orders")
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		populate(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		populate(v.Index(0))
	case v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[kmsg.Tags]():
		for _, field := range v.Fields() {
			populate(field)
		}
	}
}

// codesIn returns the error codes at all levels of a response.
func codesIn(v reflect.Value) (codes []protocol.Code) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for _, entry := range v.Seq2() {
			codes = append(codes, codesIn(entry)...)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.Name == "ErrorCode" {
				codes = append(codes, protocol.Code(value.Int()))
			} else if field.IsExported() {
				codes = append(codes, codesIn(value)...)
			}
		}
	}
	return codes
}

// Each filter that Add accepts for an API has to match too. The server lacks most actors, so a request that
// was executed would fail in another way.
func TestFailAnswersEveryVersionOfEveryAPIWithItsCode(t *testing.T) {
	withOrders(t, func(t *testing.T, s *server, _ *client) {
		s.ShareGroups()
		filters := []fault{{}, {Topic: "orders"}, {Topic: "orders", Partition: new(int32(0))}, {Group: "orders"}}
		for _, served := range protocol.Versions() {
			for version := served.Min; version <= served.Max; version++ {
				for i, f := range filters {
					f.Key, f.Action, f.Code = kmsg.Key(served.Key), requestfault.Fail, injected
					isConfig := slices.Contains([]kmsg.Key{kmsg.DescribeConfigs, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs}, f.Key)
					if !protocol.Supports(served.Key, version) || isConfig && f.Group != "" {
						continue
					}
					if _, err := s.shared.Faults.Add(f); err != nil && i > 0 {
						continue
					}
					r := f.Key.Request()
					populate(reflect.ValueOf(r).Elem())
					r.SetVersion(version)
					switch body := r.(type) {
					case *kmsg.ProduceRequest:
						body.Acks = -1
					case *kmsg.FetchRequest:
						body.ForgottenTopics = nil
					case *kmsg.ShareFetchRequest:
						body.ForgottenTopicsData, body.Topics[0].Partitions[0].AcknowledgementBatches = nil, nil
					}
					c := s.dial()
					if codes := codesIn(reflect.ValueOf(c.roundTrip(r))); !slices.Contains(codes, injected) {
						t.Errorf("%v, version %d: got the codes %v", f, version, codes)
					}
					_ = c.Close()
					s.shared.Faults.Clear()
				}
			}
		}
		if s.end("orders", 0) != 0 {
			t.Error("a failed request was executed")
		}
	})
}

func TestOnlyTheMatchingPartitionOfAProduceRequestFails(t *testing.T) {
	for action, appended := range map[requestfault.Action]protocol.Offset{requestfault.Fail: 0, requestfault.FailAfter: 1} {
		for _, version := range []int16{9, 13} {
			withOrders(t, func(t *testing.T, s *server, c *client) {
				s.arm(fault{Topic: "orders", Partition: new(int32(0)), Action: action, Code: injected})
				r := produceOf(version, -1, "orders", 0, batchOf("v"))
				r.Topics[0].Partitions = append(r.Topics[0].Partitions, order(1).Topics[0].Partitions...)
				got := c.roundTrip(r).(*kmsg.ProduceResponse)
				if codes := codesIn(reflect.ValueOf(got)); !slices.Equal(codes, []protocol.Code{injected, 0}) ||
					got.Topics[0].Partitions[0].BaseOffset != -1 || s.end("orders", 0) != appended || s.end("orders", 1) != 1 {
					t.Errorf("%s, version %d: got %+v and the ends %d and %d", action, version, got, s.end("orders", 0), s.end("orders", 1))
				}
			})
		}
	}
}

func TestOnlyTheMatchingPartitionOfListOffsetsFails(t *testing.T) {
	withOrders(t, func(t *testing.T, s *server, c *client) {
		s.Append("orders", 0, "a", "b")
		s.arm(fault{Key: kmsg.ListOffsets, Topic: "orders", Partition: new(int32(1)), Action: requestfault.Fail, Code: injected})
		got := c.roundTrip(&kmsg.ListOffsetsRequest{Version: 3, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: 0, Timestamp: -1}, {Partition: 1, Timestamp: -1}},
		}}}).(*kmsg.ListOffsetsResponse).Topics[0].Partitions
		if len(got) != 2 || got[0].Offset != 2 || got[0].ErrorCode != 0 || got[1].Offset != -1 || got[1].ErrorCode != int16(injected) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestFailedMetadataStillListsTheBrokersAndTheOtherTopics(t *testing.T) {
	withOrders(t, func(t *testing.T, s *server, c *client) {
		s.CreateTopic("prices", 1, nil)
		s.arm(fault{Key: kmsg.Metadata, Topic: "orders", Action: requestfault.Fail, Code: injected, Times: -1})
		for _, topics := range [][]kmsg.MetadataRequestTopic{nil, {{Topic: new("orders")}, {Topic: new("prices")}}} {
			got := c.roundTrip(&kmsg.MetadataRequest{Version: 12, Topics: topics}).(*kmsg.MetadataResponse)
			if codes := codesIn(reflect.ValueOf(got.Topics)); len(got.Brokers) != 1 || !slices.Equal(codes, []protocol.Code{injected, 0, 0}) {
				t.Errorf("got %+v", got)
			}
		}
	})
}

func TestAFetchMatchesThePartitionsOfItsSession(t *testing.T) {
	for _, version := range []int16{12, 16} {
		withOrders(t, func(t *testing.T, s *server, c *client) {
			r := also(fetchOf(version, "orders", 0, 0), 0, 1)
			r.SessionEpoch, r.MaxWaitMillis = 0, 0
			r.SessionID = c.fetch(r).SessionID
			r.Topics, r.MaxWaitMillis = nil, long
			next := func() *kmsg.FetchResponse { r.SessionEpoch++; return c.fetch(r) }
			s.Append("orders", 0, "a")
			s.Append("orders", 1, "b")
			s.arm(fault{Key: kmsg.Fetch, Topic: "prices", Action: requestfault.DropRequest})
			s.arm(fault{Key: kmsg.Fetch, Topic: "orders", Partition: new(int32(1)), Action: requestfault.Fail, Code: injected})
			got := next().Topics[0].Partitions
			if len(got) != 2 || len(got[0].RecordBatches) == 0 || got[1].ErrorCode != int16(injected) || len(got[1].RecordBatches) > 0 {
				t.Fatalf("got %+v", got)
			}
			if got = next().Topics[0].Partitions; len(got) != 2 || len(got[0].RecordBatches) == 0 || len(got[1].RecordBatches) == 0 {
				t.Fatalf("after the fault: got %+v", got)
			}
			for _, action := range []requestfault.Action{requestfault.FailAfter, requestfault.Fail} {
				s.arm(fault{Key: kmsg.Fetch, Action: action, Code: protocol.FetchSessionIDNotFound})
				if got := next(); got.ErrorCode != int16(protocol.FetchSessionIDNotFound) || len(got.Topics) > 0 {
					t.Errorf("%s: got %+v", action, got)
				}
			}
		})
	}
}

func TestAShareFetchMatchesThePartitionsOfItsSession(t *testing.T) {
	for action, again := range map[requestfault.Action][]handed{requestfault.Fail: {{0, 0, 1}}, requestfault.FailAfter: nil} {
		synctest.Test(t, func(t *testing.T) {
			s := shareServer(t, 1)
			w := s.shareConsumer("one")
			w.fetch(w.ask("jobs", 0, 0))
			s.Append("jobs", 0, "a")
			synctest.Wait()
			s.arm(fault{Key: kmsg.ShareFetch, Topic: "jobs", Group: "workers", Action: action, Code: injected})
			if p := w.fetch(w.ask("jobs", long)).Topics[0].Partitions[0]; p.ErrorCode != int16(injected) || len(p.Records)+len(p.AcquiredRecords) > 0 {
				t.Fatalf("%s: got %+v", action, p)
			}
			if got := w.ranges(w.fetch(w.ask("jobs", 100))); !slices.Equal(got, again) {
				t.Errorf("%s: the next fetch got %v, want %v", action, got, again)
			}
		})
	}
}

func TestAFailedAcknowledgementIsNotApplied(t *testing.T) {
	const release = 2
	for action, again := range map[requestfault.Action][]handed{requestfault.Fail: nil, requestfault.FailAfter: {{0, 0, 2}}} {
		synctest.Test(t, func(t *testing.T) {
			s := shareServer(t, 1)
			s.Append("jobs", 0, "a")
			w := s.shareConsumer("one")
			w.fetch(w.ask("jobs", long, 0))
			s.arm(fault{Key: kmsg.ShareFetch, Action: action, Code: injected})
			got := w.fetch(sated(says(w.ask("jobs", 0), "jobs", 0, 0, release))).Topics[0].Partitions
			if len(got) != 1 || got[0].AcknowledgeErrorCode != int16(injected) {
				t.Fatalf("%s: got %+v", action, got)
			}
			if got := w.ranges(w.fetch(w.ask("jobs", 100))); !slices.Equal(got, again) {
				t.Errorf("%s: the next fetch got %v, want %v", action, got, again)
			}
		})
	}
}

// The delay is longer than any timeout of a connection or of the supervisor.
func TestDelaysKeepTheOrderOfAConnection(t *testing.T) {
	const delay = time.Hour
	for action, early := range map[requestfault.Action]protocol.Offset{requestfault.Delay: 1, requestfault.DelayResponse: 3} {
		withOrders(t, func(t *testing.T, s *server, c *client) {
			s.arm(fault{Action: action, Delay: delay, Skip: 1})
			begun, r := time.Now(), order(0)
			c.wait = 2 * delay
			for range 3 {
				c.send(r)
			}
			for i, after := range []time.Duration{0, delay, delay} {
				p := c.receive(int32(i+1), r).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
				if p.ErrorCode != 0 || p.BaseOffset != int64(i) || time.Since(begun) != after {
					t.Errorf("%s: got %+v for request %d after %v", action, p, i, time.Since(begun))
				}
				if synctest.Wait(); i == 0 && s.end("orders", 0) != early {
					t.Errorf("%s: %d records were appended during the delay, want %d", action, s.end("orders", 0), early)
				}
			}
		})
	}
}

func TestDelaysEndEarly(t *testing.T) {
	for name, end := range map[string]func(*server){
		"removal":  func(s *server) { s.shared.Faults.Clear() },
		"shutdown": func(s *server) { s.listener.Tell(listener.Drain{Within: time.Minute, ReplyTo: s.events.Address}) },
	} {
		for _, action := range []requestfault.Action{requestfault.Delay, requestfault.DelayResponse} {
			withOrders(t, func(t *testing.T, s *server, c *client) {
				want := s.Append("orders", 0, "v")
				s.arm(fault{Key: kmsg.Fetch, Action: action, Delay: time.Hour})
				r := fetchOf(12, "orders", 0, 0)
				c.send(r)
				synctest.Wait()
				begun := time.Now()
				end(s)
				got := c.receive(1, r).(*kmsg.FetchResponse).Topics[0].Partitions[0]
				if len(got.RecordBatches) != len(want) || time.Since(begun) > time.Second {
					t.Errorf("%s, %s: got %+v after %v", name, action, got, time.Since(begun))
				}
			})
		}
	}
}

func TestAClientThatLeavesDuringADelayFreesItsMemory(t *testing.T) {
	withOrders(t, func(t *testing.T, s *server, c *client) {
		s.arm(fault{Action: requestfault.Delay, Delay: time.Hour})
		c.send(order(0))
		synctest.Wait()
		_ = c.Close()
		if time.Sleep(time.Minute); s.shared.Budget.Used() != 0 || s.shared.Metrics.Open() != 0 || s.end("orders", 0) != 0 {
			t.Errorf("%d bytes are held, and the log ends at %d", s.shared.Budget.Used(), s.end("orders", 0))
		}
	})
}

func TestADropAnswersEarlierRequestsAndExecutesNoLaterOne(t *testing.T) {
	for action, appended := range map[requestfault.Action]protocol.Offset{requestfault.DropRequest: 2, requestfault.DropResponse: 3} {
		withOrders(t, func(t *testing.T, s *server, c *client) {
			s.arm(fault{Action: action, Skip: 2})
			waiting, r := fetchOf(12, "orders", 1, 0), order(0)
			waiting.MaxWaitMillis = long
			c.send(waiting)
			for range 5 {
				c.send(r)
			}
			c.receive(1, waiting)
			c.receive(2, r)
			c.receive(3, r)
			if _, err := c.tryFrame(); err != io.EOF || s.end("orders", 0) != appended {
				t.Errorf("%s: got %v, and the log ends at %d, want %d", action, err, s.end("orders", 0), appended)
			}
		})
	}
}

func TestTheResponseOfAWaitingFetchIsDroppedWhenItIsReady(t *testing.T) {
	withOrders(t, func(t *testing.T, s *server, c *client) {
		s.arm(fault{Key: kmsg.Fetch, Action: requestfault.DropResponse})
		r := fetchOf(12, "orders", 0, 0)
		r.MaxWaitMillis = long
		c.send(r)
		if time.Sleep(time.Minute); s.shared.Metrics.Open() != 1 {
			t.Fatal("the connection has closed before the fetch was complete")
		}
		s.Append("orders", 0, "v")
		c.expectEnd()
	})
}

func TestAFailureWithAcksZeroClosesTheConnection(t *testing.T) {
	for action, appended := range map[requestfault.Action]protocol.Offset{requestfault.Fail: 0, requestfault.FailAfter: 1} {
		withOrders(t, func(t *testing.T, s *server, c *client) {
			s.arm(fault{Action: action, Code: injected})
			c.send(produceOf(9, 0, "orders", 0, batchOf("v")))
			if c.expectEnd(); s.end("orders", 0) != appended {
				t.Errorf("%s: the log ends at %d, want %d", action, s.end("orders", 0), appended)
			}
		})
	}
}

// franz-go gives up after an end of file in place of the first response of a connection.
func TestDroppingTheFirstResponseResetsTheConnection(t *testing.T) {
	for name, n := range map[string]func() network{"memory": inMemory, "tcp": loopback} {
		t.Run(name, func(t *testing.T) {
			s, config := serveTLS(t, n(), vfs.NewMem(), conn.Settings{})
			s.CreateTopic("orders", 1, nil)
			s.arm(fault{Action: requestfault.DropResponse})
			c := s.dial().secure(config)
			c.wait = time.Hour
			c.roundTrip(kmsg.NewPtrApiVersionsRequest())
			c.send(order(0))
			if _, err := c.tryFrame(); !errors.Is(err, syscall.ECONNRESET) || s.end("orders", 0) != 1 {
				t.Errorf("got %v, and the log ends at %d", err, s.end("orders", 0))
			}
		})
	}
}

func TestFaultsHitTheRequestsOfALogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveLogins(t, conn.Settings{}, io.Discard, nil)
		s.arm(fault{Key: kmsg.SASLAuthenticate, Action: requestfault.Fail, Code: protocol.SaslAuthenticationFailed})
		c := s.dial()
		if got := c.logIn("ann", secret); got.ErrorCode != int16(protocol.SaslAuthenticationFailed) {
			t.Errorf("got %+v", got)
		}
		c.expectEnd()

		s.arm(fault{Key: kmsg.SASLHandshake, Action: requestfault.DropResponse})
		c = s.dial()
		c.send(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: login.Plain})
		c.expectEnd()

		s.arm(fault{Key: kmsg.SASLHandshake, Action: requestfault.Delay, Delay: time.Second})
		s.arm(fault{Key: kmsg.SASLAuthenticate, Action: requestfault.DelayResponse, Delay: time.Second})
		s.arm(fault{Action: requestfault.FailAfter, Code: injected})
		c, begun := s.dial(), time.Now()
		if got := c.logIn("ann", secret); got.ErrorCode != 0 || time.Since(begun) != 2*time.Second {
			t.Errorf("got %+v after %v", got, time.Since(begun))
		}
		if code := codeOf(t, c.roundTrip(order(0))); code != injected || s.end("orders", 0) != 1 {
			t.Errorf("got %v, and the log ends at %d", code, s.end("orders", 0))
		}
	})
}

func TestTheConsoleIsNotHit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveAt(t, inMemory(), conn.ListenerConfig{Name: image.Inside}, vfs.NewMem(), conn.Settings{}, zerolog.Nop())
		s.arm(fault{Key: kmsg.ApiVersions, Action: requestfault.DropRequest})
		if s.dial().roundTrip(kmsg.NewPtrApiVersionsRequest()); s.shared.Faults.List()[0].Seen != 0 {
			t.Errorf("got %+v", s.shared.Faults.List())
		}
	})
}
