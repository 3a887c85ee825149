package pages_test

import (
	"errors"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestPagesNameAnOpenTransactionAndAbortOnlyTheOneThatWasShown(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("ledger", 1)
		producer := c.newClient(kgo.TransactionalID("job-7"), kgo.TransactionTimeout(10*time.Minute))
		begin := func(value string) {
			c.must(producer.BeginTransaction())
			c.must(producer.ProduceSync(c.ctx, &kgo.Record{Topic: "ledger", Value: []byte(value)}).FirstErr())
		}
		begin("first-pending")
		c.produce(&kgo.Record{Topic: "ledger", Value: []byte("plain-value")})
		time.Sleep(5 * time.Second)
		b := c.browse(2)
		const held, at = "stop at offset 0 of 2, behind the open transaction job-7", "/transactions/show?id=job-7"
		for _, test := range []struct{ path, want, unwanted string }{
			{"/topics", "1 held back", ">ok<"},
			{"/topics/ledger", at, ">ok<"},
			{"/transactions", at, "No transaction"},
			{at, "when it is 10m old", "hanging"},
			{"/topics/ledger/records", held, "No records found"},
			{"/topics/ledger/records?value=plain", held, "That is all"},
			{"/topics/ledger/records?from=1", held, "past the end"},
			{"/topics/ledger/records?live=1", held, "plain-value"},
			{"/records/ledger/0/1", held, "expired"},
			{"/topics/ledger/records?uncommitted=1", "plain-value", held},
			{"/records/ledger/0/0?uncommitted=1", "first-pending", held},
			{"/records/lines?topic=ledger&at=0.1&uncommitted=1", "plain-value", held},
		} {
			if _, text := b.get(test.path); !strings.Contains(text, test.want) || strings.Contains(text, test.unwanted) {
				t.Errorf("%s: want %q and not %q, got %s", test.path, test.want, test.unwanted, text)
			}
		}
		ask := func() string {
			_, text := b.post(at, "do", "abort")
			return html.UnescapeString(regexp.MustCompile(`name="again" value="([^"]*)"`).FindStringSubmatch(text)[1])
		}
		stale := ask()
		c.must(producer.EndTransaction(c.ctx, kgo.TryCommit))
		begin("second-pending")
		if _, text := b.post(at, "again", stale, "word", "abort"); !strings.Contains(text, "Nothing was done") {
			t.Fatalf("the answer to an old question: got %s", text)
		}
		if _, text := b.post(at, "again", ask(), "word", "abort"); !strings.Contains(text, "The transaction was aborted.") {
			t.Fatalf("got %s", text)
		}
		if err := producer.EndTransaction(c.ctx, kgo.TryCommit); !errors.Is(err, kerr.ProducerFenced) {
			t.Errorf("the producer's commit: got %v, want it fenced", err)
		}
		_, text := b.get("/topics/ledger/records")
		if !strings.Contains(text, "first-pending") || strings.Contains(text, "second-pending") || strings.Contains(text, "held back") {
			t.Errorf("got %s, want the committed records", text)
		}
		if status, _ := b.get("/transactions/show?id=none"); status != http.StatusNotFound {
			t.Errorf("an id that does not exist: got %d", status)
		}
	})
}
