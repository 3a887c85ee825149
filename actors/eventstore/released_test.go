package eventstore

import (
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// Release 0.3.0 wrote the records in testdata. Each history got the events a to d, a snapshot with index 2
// (except for no-snapshot), and then these calls. A checkpoint covers the first four.
//
//	history        DeleteEvents  DeleteSnapshots  recovery in 0.3.0
//	intact         1                              a to d
//	at-snapshot    2                              ErrGap
//	all-events     math.MaxInt                    ErrGap
//	erased         3             3                empty
//	lost-snapshot  1             2                ErrGap
//	no-snapshot    1                              ErrGap
func TestHistoriesOfRelease030RecoverAndContinue(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		restoreRecords(t, b.Client(t), "testdata/records-0.3.0.txt")
		options := Options{Logger: slog.New(slog.DiscardHandler)}
		s, other := open(t, b, options), open(t, b, options)
		for _, name := range []string{"intact", "at-snapshot", "all-events", "lost-snapshot", "no-snapshot", "price$usd"} {
			j := recoverJournal(s, name).add("e")
			wantHistory(t, other, name, "a", "b", "c", "d", "e")
			wantHistory(t, other, name, j.snapshot().add("f").events...)
		}
		recoverJournal(s, "erased").add("new")
		wantHistory(t, other, "erased", "new")
		wantHistory(t, s, "activator/ann$3", "a", "b", "c", "d")
		wantPanic(t, ErrGeneratedName, func() { recoverJournal(s, "activator/ann$3").add("e") })
		wantHistory(t, other, "price$eur", recoverJournal(s, "price$eur").add("a").events...)
	})
}

// restoreRecords creates the topics of a store with one partition. Each line of the file has a topic, a quoted
// key, and a quoted value in hex, which is empty for a tombstone.
func restoreRecords(t *testing.T, client *kgo.Client, path string) {
	topics := map[string][]requiredConfig{"": eventConfigs, "-snapshots": compactedConfigs, "-index": compactedConfigs}
	for suffix, required := range topics {
		configs := map[string]*string{}
		for _, config := range required {
			configs[config.name] = &config.value
		}
		_, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, configs, "actor-events"+suffix)
		check(t, err)
	}
	text, err := os.ReadFile(path)
	check(t, err)
	var records []*kgo.Record
	for line := range strings.Lines(string(text)) {
		var topic, key, value string
		_, err := fmt.Sscanf(line, "%s %q %q", &topic, &key, &value)
		check(t, err)
		r := &kgo.Record{Topic: topic, Key: []byte(key)}
		r.Value, err = hex.AppendDecode(nil, []byte(value))
		check(t, err)
		records = append(records, r)
	}
	check(t, client.ProduceSync(t.Context(), records...).FirstErr())
}
