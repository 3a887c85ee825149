package mirror

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// startOld starts a node behind a proxy that offers only the requests of Kafka 2.1. They have neither topic
// ids nor tagged fields, so nothing shows that the node is Chronik.
func (w *world) startOld() *cluster {
	const address = "old:9092"
	listener, err := w.network.Listen(w.ctx, "tcp", address)
	w.must(err)
	w.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go w.relayOld(client)
		}
	}()
	c := w.start("a", 1, func(n *testcluster.Node) { n.Config.Advertise.Kafka = address })
	c.connect(kgo.SeedBrokers(address))
	return c
}

func readFrame(from io.Reader) ([]byte, error) {
	frame := make([]byte, 4)
	if _, err := io.ReadFull(from, frame); err != nil {
		return nil, err
	}
	frame = append(frame, make([]byte, binary.BigEndian.Uint32(frame))...)
	_, err := io.ReadFull(from, frame[4:])
	return frame, err
}

func (w *world) relayOld(client net.Conn) {
	defer func() { _ = client.Close() }()
	server, err := w.network.DialContext(w.ctx, "tcp", "a-1:9092")
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	versions := kversion.V2_1_0()
	for request, err := readFrame(client); err == nil; request, err = readFrame(client) {
		key, version := int16(binary.BigEndian.Uint16(request[4:])), int16(binary.BigEndian.Uint16(request[6:]))
		var response []byte
		switch newest, known := versions.LookupMaxKeyVersion(key); {
		case key == kmsg.ApiVersions.Int16():
			body := offer(versions, version, newest).AppendTo(slices.Clone(request[8:12]))
			response = append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
		case !known || version > newest:
			w.t.Errorf("got %s in version %d, which Kafka 2.1 lacks", kmsg.NameForKey(key), version)
			return
		default:
			_, _ = server.Write(request) // The read fails too.
			if response, err = readFrame(server); err != nil {
				return
			}
		}
		_, _ = client.Write(response) // The next read fails too.
	}
}

func offer(versions *kversion.Versions, asked, newest int16) *kmsg.ApiVersionsResponse {
	if asked > newest {
		return &kmsg.ApiVersionsResponse{ErrorCode: kerr.UnsupportedVersion.Code}
	}
	response := &kmsg.ApiVersionsResponse{Version: asked}
	versions.EachMaxKeyVersion(func(key, version int16) {
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: version})
	})
	return response
}

func TestASourceWithTheRequestsOfKafka21(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.startOld(), w.start("b", 1)
		a.create("orders", 1, "retention.ms=3600000")
		a.write("orders", "a")
		w.must(a.begin("aborts", "orders", "x").EndTransaction(w.ctx, kgo.TryAbort))
		a.commit("readers", "orders", 1)
		b.mirror("add m --from old:9092")
		b.mirror("status --wait 1m")
		a.restart()
		a.write("orders", "b")
		b.expect("orders", "0:a 3:b")
		b.expectOffset("readers", "orders", "1@-1")
		w.must(same(b.config("orders", "retention.ms"), "3600000"))
		w.must(mentions(b.mirror("verify m"), "the same 2 records"))

		b.refuses("promote m --yes --timeout 3s", "without new records")
		began := time.Now()
		if b.mirror("promote m --yes"); time.Since(began) < 5*time.Second {
			t.Errorf("the promotion has watched a source that it cannot seal for only %v", time.Since(began))
		}
		a.write("orders", "late")
		b.expectReport("a producer has written to topic orders at the source")
		b.expect("orders", "0:a 3:b")
	})
}

func TestCutsAreRefusedForASourceThatIsNoChronik(t *testing.T) {
	run(t, func(w *world) {
		w.startOld().create("orders", 1)
		w.start("b", 1).refuses("add m --cuts --from old:9092", "--cuts would get no cut", "no Chronik")
	})
}
