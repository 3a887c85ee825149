package pages

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/adminclient/access"
)

func addQuotasPage() {
	add(page{
		name: "accessquotas", path: "/access/quotas", title: "Quotas", show: showQuotas,
		does: map[string]action{
			"set":    {plan: planQuota, do: setQuota},
			"delete": {plan: planQuotaDeletion, do: deleteQuota},
		},
	})
}

// quotaKinds are the fields for who has a quota, and the words of the command for them.
var quotaKinds = []string{"user", "client", "ip"}

// quotaShown is a line of the list; its fields fill the form.
type quotaShown struct {
	access.Quota
	User, Client, IP string // "*": all that have none of their own
}

// quotaLimits are the columns of the list, with Kafka's key and the word of access.Limit for each.
var quotaLimits = []struct{ key, what, title string }{
	{"producer_byte_rate", "write", "Produce"}, {"consumer_byte_rate", "read", "Fetch"},
	{"request_percentage", "cpu", "Request time"}, {"controller_mutation_rate", "changes", "Mutations"},
	{"connection_creation_rate", "connections", "Connections"},
}

// Cells returns the value of each of the quotaLimits with its unit, or a dash if it is not set.
func (q quotaShown) Cells() (cells []string) {
	values := map[string]string{}
	for _, limit := range q.Limited() {
		values[limit.What] = limit.Value
	}
	for _, limit := range quotaLimits {
		cells = append(cells, cmp.Or(values[limit.what], unknown))
	}
	return cells
}

type quotasShown struct {
	List list[quotaShown]
}

func (v *pageRequest) quotas() ([]quotaShown, error) {
	found, err := resultOf(v, (&access.ListQuotas{}).Result)
	if err != nil {
		return nil, err
	}
	shown := make([]quotaShown, len(found))
	for i, one := range found {
		shown[i].Quota = one
		for _, part := range one.Entity {
			name := everybody
			if part.Name != nil {
				name = *part.Name
			}
			switch part.Type {
			case "user":
				shown[i].User = name
			case "client-id":
				shown[i].Client = name
			case "ip":
				shown[i].IP = name
			}
		}
	}
	return shown, nil
}

// showQuotas fills the form with what the address says, so that other pages can lead to it.
func showQuotas(v *pageRequest) (any, error) {
	all, err := v.quotas()
	if err != nil {
		return nil, err
	}
	if len(v.form) == 0 {
		for _, kind := range quotaKinds {
			v.form.Set(kind, v.query.Get(kind))
		}
	}
	v.accessTabs()
	entity := func(one quotaShown) string { return one.For() }
	columns := []column[quotaShown]{textColumn("entity", "Entity", entity)}
	for _, limit := range quotaLimits {
		columns = append(columns, optionalColumn(limit.key, limit.title, func(one quotaShown) *float64 {
			if value, set := one.Limits[limit.key]; set {
				return &value
			}
			return nil
		}))
	}
	return &quotasShown{listOf(v, all, entity, append(columns, plainColumn[quotaShown]("Actions"))...)}, nil
}

// quotaOf returns whom the form is about, in the words of the command.
func (v *pageRequest) quotaOf() ([]string, error) {
	var words []string
	for _, kind := range quotaKinds {
		switch name := v.form.Get(kind); name {
		case "":
		case everybody:
			words = append(words, kind)
		default:
			words = append(words, kind+"="+name)
		}
	}
	if len(words) == 0 {
		return nil, misuse("Whom is it for? Name a user, a client id or an address, or * for all others.")
	}
	return words, nil
}

// quotaNow returns the quota that the form is about, nil if there is none.
func (v *pageRequest) quotaNow() (*quotaShown, error) {
	all, err := v.quotas()
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(all, func(one quotaShown) bool {
		return one.User == v.form.Get("user") && one.Client == v.form.Get("client") && one.IP == v.form.Get("ip")
	})
	if at < 0 {
		return nil, nil
	}
	return &all[at], nil
}

func (v *pageRequest) quotaTyped() (*access.SetQuota, error) {
	of, err := v.quotaOf()
	return &access.SetQuota{
		Of: of, Write: v.form.Get("write"), Read: v.form.Get("read"), CPU: v.form.Get("cpu"),
		Changes: v.form.Get("changes"), Connections: v.form.Get("connections"),
	}, err
}

func planQuota(v *pageRequest) (*plan, error) {
	change, err := v.quotaTyped()
	if err != nil {
		return nil, err
	}
	says, err := change.Plan()
	if err != nil {
		return nil, typedQuota(err)
	}
	now, err := v.quotaNow()
	if err != nil {
		return nil, err
	}
	p := &plan{Title: "Set this quota?", Button: "Set", Sentences: []string{sentence(errorText(says)) + "."}}
	if now != nil {
		p.Sentences = append(p.Sentences, "Until now: "+limitsText(now.Limited())+".")
	}
	p.Sentences = append(p.Sentences, "Clients that exceed it are throttled.")
	return p, nil
}

func limitsText(limits []access.Limit) string {
	texts := make([]string, len(limits))
	for i, one := range limits {
		texts[i] = one.What + " " + one.Value
	}
	return strings.Join(texts, ", ")
}

// typedQuota words an error of a command line for the form.
func typedQuota(err error) error {
	text := strings.NewReplacer(
		"nothing to limit: give --write, --read, --cpu, --changes or --connections", "Nothing was typed to limit.",
		"--write:", "Produce:", "--read:", "Fetch:", "--cpu:", "Request time:", "--changes:", "Mutations:",
		"--", "",
	).Replace(err.Error())
	return misuse("%s", text)
}

func setQuota(v *pageRequest) (flash, to string, err error) {
	change, err := v.quotaTyped()
	if err != nil {
		return "", "", err
	}
	if err := v.run(change); err != nil {
		return "", "", err
	}
	says, err := change.Plan()
	v.awaitMetadata(func() bool { return true }) // the list may come from a node that hears of it a moment later
	return sentence(errorText(says)) + ".", "/access/quotas", err
}

func planQuotaDeletion(v *pageRequest) (*plan, error) {
	now, err := v.quotaNow()
	switch {
	case err != nil:
		return nil, err
	case now == nil:
		return nil, notFound("There is no such quota any more.")
	}
	return &plan{
		Title: "Delete the quota for " + now.For() + "?", Button: "Delete",
		Sentences: []string{
			"Until now: " + limitsText(now.Limited()) + ".", "Less specific quotas apply then, if there are any.",
		},
	}, nil
}

func deleteQuota(v *pageRequest) (flash, to string, err error) {
	of, err := v.quotaOf()
	if err != nil {
		return "", "", err
	}
	if err := v.run(&access.DeleteQuota{Of: of, Yes: true}); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return true })
	return "The quota was deleted.", "/access/quotas", nil
}
