package access

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// entityKinds lists the quota entity types: the user's word, Kafka's name, and the description of the default
// entity.
var entityKinds = []struct{ word, kafka, others string }{
	{"user", "user", "every other user"},
	{"client", "client-id", "every other client"},
	{"ip", "ip", "every other address"},
}

// entityOf reads words such as user=ann, client=billing, ip=10.0.0.5, or user alone for all users that have
// no quota of their own.
func entityOf(words []string) (kadm.ClientQuotaEntity, error) {
	var entity kadm.ClientQuotaEntity
	for _, word := range words {
		kind, name, given := strings.Cut(word, "=")
		at := slices.IndexFunc(entityKinds, func(known struct{ word, kafka, others string }) bool {
			return strings.EqualFold(kind, known.word) || strings.EqualFold(kind, known.kafka)
		})
		if at < 0 || given && name == "" {
			return nil, ops.Misuse("%s is none of user=NAME, client=ID and ip=ADDRESS; user, client or ip alone "+
				"means all that have no quota of their own", quoted(word))
		}
		part := kadm.ClientQuotaEntityComponent{Type: entityKinds[at].kafka}
		if given {
			part.Name = &name
		}
		for _, other := range entity {
			if other.Type == part.Type {
				return nil, ops.Misuse("%s is given twice: a quota is for one of them", entityKinds[at].word)
			}
		}
		entity = append(entity, part)
	}
	return entity, checkLength(words...)
}

// newEntity is entityOf for a quota that is to be stored, whose names have to match clients. It drops the
// blanks around them and the type of a user, and takes * for all that have no quota of their own.
func newEntity(words []string) (kadm.ClientQuotaEntity, error) {
	entity, err := entityOf(words)
	if err != nil {
		return nil, err
	}
	for i, part := range entity {
		if part.Name == nil {
			continue
		}
		name := strings.TrimSpace(*part.Name)
		switch {
		case name == wildcard || name == userPrefix+wildcard && part.Type == entityKinds[0].kafka:
			entity[i].Name = nil
			continue
		case part.Type == entityKinds[0].kafka:
			name, err = UserName(name)
		case name == "":
			err = ops.Misuse("the name of the %s is empty", part.Type)
		}
		if entity[i].Name = &name; err != nil {
			return nil, err
		}
	}
	return entity, nil
}

// entityName names who has a quota for people: "user ann with client billing", "every other user".
func entityName(entity kadm.ClientQuotaEntity) string {
	var parts []string
	for _, known := range entityKinds {
		for _, part := range entity {
			switch {
			case part.Type != known.kafka:
			case part.Name == nil:
				parts = append(parts, known.others)
			default:
				parts = append(parts, known.word+" "+*part.Name)
			}
		}
	}
	return strings.Join(parts, " with ")
}
