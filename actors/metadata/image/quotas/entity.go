package quotas

import (
	"cmp"
	"net/netip"
	"strings"
	"unicode/utf8"
)

// The types of entities, as clients name them.
const (
	User     = "user"
	ClientID = "client-id"
	IP       = "ip"
)

// MaxName bounds the name of a user or client id that has limits, in bytes: every broker has all of them in
// memory.
const MaxName = 1024

// Name is the user, client id or IP address of an entity. The zero value means that the entity has no such
// part.
type Name struct {
	kind kind
	name string // set only for a specific name
}

type kind uint8

const (
	absent kind = iota
	one
	standard // the default
)

// Default stands for all names that have no limit of their own.
var Default = Name{kind: standard}

// Named returns the Name of one specific user, client id or address.
func Named(name string) Name { return Name{one, name} }

// Given reports whether the entity has this part, as a specific name or as the default.
func (n Name) Given() bool { return n.kind != absent }

func (n Name) compare(other Name) int {
	return cmp.Or(cmp.Compare(n.kind, other.kind), strings.Compare(n.name, other.name))
}

// Entity is a quota entity: a user, a client id, both, or an IP address. It is comparable.
type Entity struct {
	User     Name
	ClientID Name
	IP       Name
}

// Part is a part of an entity as it is sent and stored: Name is nil for the default.
type Part struct {
	Type string
	Name *string
}

// EntityOf builds an entity from its parts. It returns INVALID_REQUEST if they do not form a valid entity.
func EntityOf(parts ...Part) (Entity, error) {
	var e Entity
	for _, part := range parts {
		n := e.part(part.Type)
		switch {
		case n == nil:
			return e, invalid("Unhandled client quota entity type: %s", part.Type)
		case n.Given():
			return e, invalid("Invalid client quota entity, duplicate entity entry %s", part.Type)
		case part.Name == nil:
			*n = Default
			continue
		case *part.Name == "":
			return e, invalid("Empty %s not supported", part.Type)
		case len(*part.Name) > MaxName:
			return e, invalid("The name of a %s is longer than %d bytes", part.Type, MaxName)
		case !utf8.ValidString(*part.Name):
			return e, invalid("The name of a %s has to be UTF-8", part.Type) // or it could not be stored
		}
		if *n = Named(*part.Name); part.Type == IP {
			address, valid := addressOf(*part.Name)
			if !valid {
				return e, invalid("%s is not a valid IP: names of hosts are not looked up", *part.Name)
			}
			*n = Named(address)
		}
	}
	switch {
	case e == Entity{}:
		return e, invalid("Invalid empty client quota entity")
	case e.IP.Given() && (e.User.Given() || e.ClientID.Given()):
		return e, invalid("Invalid quota entity combination, IP entity should not be combined with " +
			"User or ClientId")
	}
	return e, nil
}

// part returns where the part of a type is, nil for an unknown type.
func (e *Entity) part(of string) *Name {
	switch of {
	case User:
		return &e.User
	case ClientID:
		return &e.ClientID
	case IP:
		return &e.IP
	}
	return nil
}

// addressOf returns the canonical form of an IP address. A dual-stack socket reports IPv4 clients as
// IPv4-mapped IPv6 addresses, and link-local addresses carry a zone; both are removed.
func addressOf(host string) (string, bool) {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return "", false
	}
	return address.Unmap().WithZone("").String(), true
}

// Parts is the inverse of EntityOf.
func (e Entity) Parts() []Part {
	parts := make([]Part, 0, 2)
	for _, of := range []string{User, ClientID, IP} {
		switch n := *e.part(of); n.kind {
		case one:
			parts = append(parts, Part{of, &n.name})
		case standard:
			parts = append(parts, Part{of, nil})
		}
	}
	return parts
}

// String names the entity for people: "user ann, default client-id".
func (e Entity) String() string {
	var text []string
	for _, part := range e.Parts() {
		if part.Name == nil {
			text = append(text, "default "+part.Type)
		} else {
			text = append(text, part.Type+" "+*part.Name)
		}
	}
	return strings.Join(text, ", ")
}

func (e Entity) compare(other Entity) int {
	return cmp.Or(e.User.compare(other.User), e.ClientID.compare(other.ClientID), e.IP.compare(other.IP))
}
