package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// Logins are the users, memberships, quotas and tenants of a cluster, as a standby cluster gets them in JSON.
// Delegation tokens and the cluster's secret are not among them.
type Logins struct {
	Users   []Login      `json:"users"`
	Members []Membership `json:"members"`
	Quotas  []Limits     `json:"quotas"`
	Tenants tenants.Set  `json:"tenants,omitempty"`
}

// Login is the credential of a user for one mechanism.
type Login struct {
	Key        users.Key        `json:"key"`
	Credential users.Credential `json:"credential"`
}

// Membership is a member of a role; see acl.Set.IsOrphaned.
type Membership struct {
	acl.Member
	Orphaned bool `json:"orphaned,omitempty"`
}

// Limits are the quotas of one entity, by Kafka's names.
type Limits struct {
	Entity []quotas.Part      `json:"entity"`
	Values map[string]float64 `json:"values"`
}

// LoginsOf returns the logins of a cluster.
func LoginsOf(i *Image) (all Logins) {
	all.Tenants = Tenants(i)
	for key, credential := range i.Users().All() {
		all.Users = append(all.Users, Login{key, credential})
	}
	for member := range i.ACLs().Members() {
		all.Members = append(all.Members, Membership{member, i.ACLs().IsOrphaned(member)})
	}
	for entity, values := range i.Quotas().All() {
		limits := Limits{Entity: entity.Parts(), Values: map[string]float64{}}
		for key, value := range values.All() {
			limits.Values[key.String()] = value
		}
		all.Quotas = append(all.Quotas, limits)
	}
	return all
}
