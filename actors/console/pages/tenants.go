package pages

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

func addTenantsPage() {
	add(page{
		name: "tenants", path: "/tenants", title: "Tenants", place: 6, every: 3 * time.Second, show: showTenants,
	})
}

func showTenants(v *pageRequest) (any, error) {
	all, err := resultOf(v, new(access.ListTenants).Result)
	if err != nil {
		return nil, err
	}
	name := func(t access.Tenant) string { return t.Name }
	columns := []column[access.Tenant]{
		textColumn("name", "Tenant", name).byDefault(),
		textColumn("prefix", "Prefix", func(t access.Tenant) string { return t.Prefix }),
		numberColumn("topics", "Topics", func(t access.Tenant) int { return t.Usage.Topics }),
	}
	for i, limit := range new(access.Tenant).Limits() {
		key, _, _ := strings.Cut(limit.Name, " ")
		columns = append(columns, numberColumn(key, strings.ToUpper(limit.Name[:1])+limit.Name[1:],
			func(t access.Tenant) int64 { return t.Limits()[i].Used }))
	}
	columns = append(columns, plainColumn[access.Tenant]("Admins"), plainColumn[access.Tenant]("Members"),
		plainColumn[access.Tenant]("Bounds"))
	return listOf(v, all, name, columns...), nil
}

// maySeeTenant reports whether the page of the tenants shows one to the user.
func (v *pageRequest) maySeeTenant(t *tenants.Tenant) bool {
	all, _ := resultOf(v, new(access.ListTenants).Result) // After a failure the tenant is not named.
	return slices.ContainsFunc(all, func(seen access.Tenant) bool { return seen.Name == t.Name })
}

// tenantsOf returns the names of the tenants that have a person, also through a role. The user must have
// DESCRIBE on the cluster.
func (v *pageRequest) tenantsOf(p *person) (names []string) {
	for _, t := range image.Tenants(v.host.Env.Image()) {
		has := func(name string) bool { return slices.Contains(access.NamesOf(t.Principals()), name) }
		if has(p.Name) || !p.Role() && slices.ContainsFunc(p.Related, has) {
			names = append(names, t.Name)
		}
	}
	return names
}
