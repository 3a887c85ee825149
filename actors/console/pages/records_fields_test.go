package pages_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"
)

func TestRecordsAreFilteredAndProjectedByField(t *testing.T) {
	withRegistry(t, func(c *cluster, _ *sr.Client, b *browser) {
		var records []*kgo.Record
		for partition := range int32(3) {
			for _, value := range []string{"text", oslo, `{"number":12345678901234567891,"to":{"city":"Zo\u00eb <img src=x>"}}`} {
				records = append(records, &kgo.Record{Topic: "invoices", Partition: partition, Value: []byte(value)})
			}
		}
		for range 60 {
			records = append(records, &kgo.Record{Topic: "invoices", Value: []byte(`{"number":1}`)}, &kgo.Record{Topic: "invoices", Value: []byte("?")})
		}
		c.produce(records...)
		search := func(fields ...string) string { return invoices + "?" + formOf(fields...).Encode() }
		b.shows(search("where", `.to.city == "Oslo"`), 200, `at="0.1"`, `at="1.1"`, `at="2.1"`, `!at="0.2"`,
			"63 records could not be evaluated", "the value is not JSON", "!That is all.")
		b.shows(search("where", ".number == 12345678901234567891", "columns", ".number, place=.to.city, .number.x", "partition", "1"),
			200, ">place<", ">12345678901234567891<", "Zoë <img src=x>", "not evaluated<", "!>Headers<", "1 record could")
		b.shows(search("value", "Zoë"), 200, `at="0.2"`, `at="1.2"`, `at="2.2"`, "That is all.")
		first := b.shows(search("where", ".number == 1"), 200, "Continue the search")
		b.shows(moreOf(first), 200, "The search has ended", "63 records could not be evaluated")
		for _, condition := range []string{`"x" * 2e9`, `def f: 1 + f; f`} {
			b.shows(search("where", condition, "partition", "1", "from", "2"), 200, "limit of time or memory", "!data-at")
		}
		b.shows(search("where", "$ENV.HOME"), 200, "Where: the environment is not available", "!data-at")
		b.shows(search("columns", ".a,"), 200, "Columns: an expression is empty")

		bob := c.looker(2, "bob")
		c.allow("bob", kmsg.ACLOperationRead, "invoices")
		bob.shows(search("where", `.to.city == "Oslo"`, "partition", "1"), 200, "!data-at", "2 records could not be evaluated")
		bob.shows(search("columns", ".to.city", "partition", "1"), 200, "not evaluated<", "!Oslo")
	})
}
