package catalog

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// reservation keeps the ID of a permanently deleted schema from getting another meaning after compaction has
// removed the schema. It is the value of a NOOP record, which other registries skip.
type reservation struct {
	Context string    `json:"context"`
	ID      schema.ID `json:"id"`
	Digest  string    `json:"sha256"` // lets mode IMPORT restore the same schema
}

// reservationPrefix begins the subject in the key of a reservation. The ID is not a field of its own, because
// Karapace changes the spelling of all its keys once it has read a key with unusual fields.
const reservationPrefix = "__reserved_id_"

// reservationName pads the ID, so that names sort as IDs do.
func reservationName(context string, id schema.ID) string {
	return Qualify(context, fmt.Sprintf("%s%010d", reservationPrefix, id))
}

func (r reservation) record() Record {
	return key{kind: kindNoop, subject: reservationName(r.Context, r.ID)}.record(r)
}

func (c *Catalog) reservationOf(v *Version) reservation {
	return reservation{v.context(), v.ID, c.digest(v.context(), v.Type, v.Text(), v.References)}
}

// digest identifies a schema. It covers the IDs of the references, because a subject and a version number can
// be used again after a permanent deletion.
func (c *Catalog) digest(context string, format schema.Type, text string, references []Reference) string {
	data := fmt.Appendf(nil, "%s %d %s", format, len(text), text)
	for _, r := range sortedReferences(references) {
		id := schema.ID(-1)
		if target := c.find(Qualify(context, r.Subject), r.Version, All); target != nil {
			id = target.ID
		}
		data = fmt.Appendf(data, " %d %s %d", len(r.Name), r.Name, id)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func (b *Builder) applyReservation(subject string, value []byte) error {
	if _, name := SplitSubject(subject); !strings.HasPrefix(name, reservationPrefix) {
		return nil
	}
	var r reservation
	if err := json.Unmarshal(value, &r); err != nil {
		return err
	}
	if reservationName(r.Context, r.ID) != subject {
		return errors.New("the reserved id differs from the key")
	}
	b.state.reservations.set(subject, r)
	b.state.unwritten.remove(subject)
	b.raiseMaxID(ContextOf(subject), r.ID)
	return nil
}

// reserve notes the ID of a version that another registry deleted without a reservation.
func (b *Builder) reserve(v *Version) {
	name := reservationName(v.context(), v.ID)
	if _, found := b.state.reservations.get(name); !found {
		b.state.reservations.set(name, b.state.reservationOf(v))
		b.state.unwritten.set(name, struct{}{})
	}
}

// dropUnwrittenReservation undoes reserve when the ID is in use again.
func (b *Builder) dropUnwrittenReservation(v *Version) {
	if b.state.unwritten.Len() == 0 {
		return
	}
	name := reservationName(v.context(), v.ID)
	if _, found := b.state.unwritten.get(name); found {
		b.state.unwritten.remove(name)
		b.state.reservations.remove(name)
	}
}

// FindClash returns a version of c whose ID stands for another schema in other, or nil. Of a permanently
// deleted schema only the text is compared.
func (c *Catalog) FindClash(other *Catalog) *Version {
	for v := range c.WithPrefix(Qualify(AnyContext, ""), All) {
		own := c.reservationOf(v)
		if rival := first(other.Usages(v.context(), v.ID)); rival != nil {
			if other.reservationOf(rival) != own && !c.hasSameSchema(v, other, rival) {
				return v
			}
		} else if reserved, found := other.reservations.get(reservationName(own.Context, own.ID)); found {
			if reserved != own {
				return v
			}
		}
	}
	return nil
}

// hasSameSchema reports whether v and a version of another catalog differ in spelling only.
func (c *Catalog) hasSameSchema(v *Version, other *Catalog, rival *Version) bool {
	ours, theirs := c.formsOf(v), other.formsOf(rival)
	return ours != nil && theirs != nil && ours.normalized == theirs.normalized &&
		c.digest(v.context(), v.Type, "", v.References) ==
			other.digest(v.context(), rival.Type, "", rival.References)
}
