package pages

import (
	"cmp"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

func addTransactionPages() {
	const every = 3 * time.Second
	add(page{
		name: "transactions", path: "/transactions", title: "Transactions", place: 4, every: every,
		show: showTransactions,
	})
	add(page{
		name: "transaction", path: "/transactions/show", every: every, show: showTransaction,
		does: map[string]action{
			"abort": {change: abortTransaction, then: goTo("/transactions"), back: toTransaction},
		},
	})
}

// transactionLink returns the address of the page about a transaction. An id is in the query and not in the
// path, where browsers would resolve one such as "..".
func transactionLink(t transactions.Transaction) string {
	switch {
	case t.ID != "":
		return "/transactions/show?id=" + url.QueryEscape(t.ID)
	case t.ProducerID >= 0:
		return "/transactions/show?producer=" + strconv.FormatInt(t.ProducerID, 10)
	}
	return "/transactions"
}

// transactionMood returns the CSS class for the state of a transaction.
func transactionMood(t transactions.Transaction) string {
	switch {
	case t.State == transactions.Hanging:
		return "bad"
	case t.IsOpen() && !t.Brief():
		return "odd"
	}
	return ""
}

// blockedColumns are those of a topic's table of open transactions.
func blockedColumns() []column[transactions.Blocked] {
	type row = transactions.Blocked
	return []column[row]{
		numberColumn("partition", "Partition", func(b row) int32 { return b.Partition }).ascending().byDefault(),
		numberColumn("stable", "Last stable offset", func(b row) int64 { return b.LastStable }),
		textColumn("id", "Transaction", func(b row) string { return b.Transaction.Title() }),
		textColumn("state", "State", func(b row) string { return b.Transaction.State }),
		numberColumn("producer", "Producer", func(b row) int64 { return b.Transaction.ProducerID }).ascending(),
		numberColumn("age", "Open for", func(b row) float64 { return b.Transaction.Seniority() }),
		optionalColumn("timeout", "Timeout", func(b row) *int32 { return b.Transaction.TimeoutMillis }),
	}
}

type transactionsShown struct {
	All        bool // The ids without an open transaction are listed too.
	Incomplete bool
	List       list[transactions.Transaction]
}

func showTransactions(v *pageRequest) (any, error) {
	type row = transactions.Transaction
	all := v.query.Has("all")
	found, err := resultOf(v, (&transactions.List{All: all}).Result)
	if err != nil {
		return nil, err
	}
	if found.Incomplete != nil {
		v.note(sentence(found.Incomplete))
	}
	return &transactionsShown{All: all, Incomplete: found.Incomplete != nil, List: listOf(v, found.Transactions,
		row.Title,
		textColumn("id", "Transactional ID", row.Title),
		textColumn("state", "State", func(t row) string { return t.State }),
		numberColumn("age", "Open for", row.Seniority).byDefault(),
		optionalColumn("timeout", "Timeout", func(t row) *int32 { return t.TimeoutMillis }),
		optionalColumn("held", "Holds back", row.HeldBack),
		textColumn("topics", "Topics", func(t row) string { return strings.Join(t.Topics(), ", ") }),
	)}, nil
}

type transactionShown struct {
	transactions.Transaction
	List list[transactions.Partition]
}

// transactionQuery returns the transaction that the URL names.
func (v *pageRequest) transactionQuery() (transactions.Show, error) {
	query := transactions.Show{ID: v.query.Get("id")}
	producer, err := numberField("Producer", v.query.Get("producer"), 0, math.MaxInt64)
	if producer >= 0 {
		query.Producer = &producer
	}
	return query, err
}

func showTransaction(v *pageRequest) (any, error) {
	type row = transactions.Partition
	query, err := v.transactionQuery()
	if err != nil {
		return nil, err
	}
	found, err := resultOf(v, query.Result)
	if err != nil {
		return nil, err
	}
	if found.Incomplete != nil {
		v.note(sentence(found.Incomplete))
	}
	var shown []transactionShown
	for _, t := range found.Transactions {
		table := "partitions"
		if t.IsOrphan() {
			table = "hanging"
		}
		v.title = t.Title() // Orphans come first, so an id replaces the number of the producer.
		shown = append(shown, transactionShown{t, tableOf(v, table, t.Partitions,
			textColumn("topic", "Topic", func(p row) string { return p.Topic }).byDefault(),
			numberColumn("partition", "Partition", func(p row) int32 { return p.Partition }).ascending(),
			optionalColumn("first", "First offset", func(p row) *int64 { return p.FirstOffset }),
			optionalColumn("stable", "Last stable offset", func(p row) *int64 { return p.LastStable }),
			optionalColumn("end", "End offset", func(p row) *int64 { return p.End }),
			optionalColumn("held", "Holds back", row.HeldBack))})
	}
	return shown, nil
}

func abortTransaction(v *pageRequest) (ops.Change, error) {
	query, err := v.transactionQuery()
	v.title = cmp.Or(query.ID, "Producer "+v.query.Get("producer"))
	return &transactions.Abort{Show: query, Hanging: v.form.Has("hanging")}, err
}

func toTransaction(v *pageRequest) string { return v.path + "?" + v.query.Encode() }
