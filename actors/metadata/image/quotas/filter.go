package quotas

import "github.com/chronik-go/chronik/protocol"

// Match says which names of a type a filter picks; the numbers are those of DescribeClientQuotas.
type Match int8

// The ways to match.
const (
	MatchExact   Match = iota // the name that is given
	MatchDefault              // the default
	MatchAny                  // any name and the default
)

// Component is a filter's condition on one part of an entity.
type Component struct {
	Type  string
	Match Match
	Name  *string // for MatchExact, else nil
}

// Filter picks entities. The zero value picks all.
type Filter struct {
	components []Component
	strict     bool
}

// NewFilter returns the filter of the entities that have each component; a strict one leaves out entities
// that have further parts. The errors are those of Kafka: INVALID_REQUEST, and UNSUPPORTED_VERSION for a
// type that is unknown.
func NewFilter(strict bool, components ...Component) (Filter, error) {
	var seen Entity
	f := Filter{strict: strict, components: make([]Component, 0, 3)}
	for _, c := range components {
		if c.Type == "" {
			return f, invalid("Invalid empty entity type.")
		}
		part := seen.part(c.Type)
		switch {
		case part == nil:
			return f, protocol.Errorf(protocol.UnsupportedVersion, "Unsupported entity type %s", c.Type)
		case part.Given():
			return f, invalid("Entity type %s cannot appear more than once in the filter.", c.Type)
		case c.Match < MatchExact || c.Match > MatchAny:
			return f, invalid("Unknown match type %d", c.Match)
		case c.Match == MatchExact && c.Name == nil:
			return f, invalid("The filter of %s wants one name, and gives none.", c.Type)
		case c.Match != MatchExact && c.Name != nil:
			return f, invalid("The filter of %s gives a name, and does not want one.", c.Type)
		}
		*part = Default
		if c.Type == IP && c.Match == MatchExact {
			if address, valid := addressOf(*c.Name); valid {
				c.Name = &address
			}
		}
		f.components = append(f.components, c)
	}
	if seen.IP.Given() && (seen.User.Given() || seen.ClientID.Given()) {
		return f, invalid("Invalid entity filter component combination. IP filter component should not be used " +
			"with user or clientId filter component.")
	}
	return f, nil
}

// Passes reports whether the filter picks an entity.
func (f Filter) Passes(e Entity) bool {
	for _, c := range f.components {
		n := *e.part(c.Type)
		switch {
		case !n.Given(),
			c.Match == MatchExact && n != Named(*c.Name),
			c.Match == MatchDefault && n != Default:
			return false
		}
	}
	return !f.strict || len(f.components) == len(e.Parts())
}
