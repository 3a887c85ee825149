package smallnode

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// TestSmallBatchesWithHugeRecordsFitASmallMachine writes such batches on many connections, and then uses all
// parts of the node that look inside them.
func TestSmallBatchesWithHugeRecordsFitASmallMachine(t *testing.T) {
	admin, err := node.FreeAddress()
	must(t, err)
	v, _ := startSmall(t, t.TempDir(), "CHRONIK_BIND_METRICS="+admin, "GOGC=")
	client, err := kgo.NewClient(kgo.SeedBrokers(v.Address))
	must(t, err)
	defer client.Close()
	began := time.Now().Add(-time.Hour)
	for name, huge := range map[string]batch.Record{
		"value":   {Key: []byte("k"), Value: make([]byte, 200<<20)},
		"headers": {Key: []byte("k"), Headers: make([]batch.RecordHeader, 20_000_000)},
	} {
		for _, codec := range []batch.Codec{batch.Gzip, batch.Zstd} {
			topic := fmt.Sprint(name, "-", codec)
			v.createTopic(topic, 1, "1048588")
			huge.Timestamp = began.UnixMilli()
			last := batch.Record{Timestamp: began.Add(time.Minute).UnixMilli(), Key: []byte("k"), Value: []byte("last")}
			request := clients.ProduceOf(topic, batch.Build(batch.Options{Codec: codec}, huge, last))
			_, err := v.burden(8, 1, new(clients.Socket).Frame(request), taken)
			must(t, err)
			var offsets kadm.Offsets
			offsets.AddOffset(topic, 0, 1, -1)
			must(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), "readers", offsets))

			var all errgroup.Group
			for range 4 {
				all.Go(func() error {
					found, err := kadm.NewClient(client).ListOffsetsAfterMilli(t.Context(), last.Timestamp, topic)
					if got := found[topic][0]; err != nil || got.Err != nil || got.Offset != 1 {
						return fmt.Errorf("the search by time has found %+v: %v", got, err)
					}
					return nil
				})
			}
			for page, want := range map[string]string{
				"/metrics/kafka":                   "readers",
				"/records/" + topic + "/0/0":       "too large for the memory",
				"/groups/readers":                  topic,
				"/records?last=2&topic=" + topic:   topic, // How far a list gets at first depends on the time.
				"/records?value=la&topic=" + topic: topic,
			} {
				all.Go(func() error { return shows("http://"+admin+page, want) })
			}
			must(t, all.Wait())
		}
	}
	peak := v.statusBytes("VmHWM:")
	if t.Logf("at most %d MiB", peak>>20); peak == 0 || peak > smallMachine {
		t.Errorf("the resident memory has reached %d MiB, want at most %d", peak>>20, smallMachine>>20)
	}
}

func shows(url, want string) error {
	response, err := http.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && !bytes.Contains(text, []byte(want)) {
		err = fmt.Errorf("%s lacks %q: %s", url, want, strings.Join(strings.Fields(string(text)), " "))
	}
	return err
}
