package pages

import (
	"cmp"

	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func addQuotasPage() {
	add(page{
		name: "accessquotas", path: "/access/quotas", title: "Quotas", show: showQuotas,
		does: map[string]action{
			"set":    {change: setQuota, then: goTo("/access/quotas")},
			"delete": {change: deleteQuota, then: goTo("/access/quotas")},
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

func setQuota(v *pageRequest) (ops.Change, error) {
	of, err := v.quotaOf()
	return &access.SetQuota{
		Of: of, Write: v.form.Get("write"), Read: v.form.Get("read"), CPU: v.form.Get("cpu"),
		Changes: v.form.Get("changes"), Connections: v.form.Get("connections"),
	}, err
}

func deleteQuota(v *pageRequest) (ops.Change, error) {
	of, err := v.quotaOf()
	return &access.DeleteQuota{Of: of}, err
}
