package restore

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"
)

const (
	bankSubject = "bank-value"
	// schemaHeaderBytes are a zero and the id of the schema, with which a value begins.
	schemaHeaderBytes = 5
)

// avroSchema is a record of longs. Each version has the fields in another order, so the wrong version
// decodes a value without an error, and wrongly.
type avroSchema struct {
	id         int
	fields     []string
	registered int64 // This is a tick of the ledger.
	lost       bool  // A restore has not brought it back. Programs that know its id keep using it.
}

// register adds a version with a field of the given name, which no other version may have.
func (s *site) register(random *rand.Rand, extra string) (*avroSchema, error) {
	schema := &avroSchema{fields: []string{"serial", "amount", "input", extra}}
	random.Shuffle(len(schema.fields), func(i, j int) {
		schema.fields[i], schema.fields[j] = schema.fields[j], schema.fields[i]
	})
	var fields []string
	for _, name := range schema.fields {
		fields = append(fields, fmt.Sprintf(`{"name":%q,"type":"long","default":0}`, name))
	}
	text := `{"type":"record","name":"Entry","fields":[` + strings.Join(fields, ",") + "]}"
	var err error
	registry := s.registries[random.IntN(len(s.registries))]
	if schema.id, err = registry.RegisterSchema(s.ctx, bankSubject, sr.Schema{Schema: text}, -1, -1); err != nil {
		return nil, fmt.Errorf("register a schema: %w", err)
	}
	b := s.bank
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, former := range b.schemas {
		if former.id == schema.id {
			failf("the schema id %d was given to %s, and again to %s", schema.id, former.fields, schema.fields)
		}
	}
	schema.registered, b.schemas = b.tickLocked(), append(b.schemas, schema)
	return schema, nil
}

// readSchemas returns the fields of those schemas of the ledger that the registry has, by id.
func (s *site) readSchemas() map[int][]string {
	var schemas []*avroSchema
	s.bank.locked(func() { schemas = slices.Clone(s.bank.schemas) })
	found := map[int][]string{}
	for _, schema := range schemas {
		must(persist(s.ctx, func() error {
			stored, err := s.registries[0].SchemaByID(s.ctx, schema.id)
			if refusal, is := errors.AsType[*sr.ResponseError](err); is && refusal.StatusCode == http.StatusNotFound {
				return nil
			} else if err != nil {
				return err
			}
			var parsed struct{ Fields []struct{ Name string } }
			must(json.Unmarshal([]byte(stored.Schema), &parsed))
			for _, field := range parsed.Fields {
				found[schema.id] = append(found[schema.id], field.Name)
			}
			return nil
		}))
	}
	return found
}

func (c *content) field(name string) *int64 {
	switch name {
	case "serial":
		return &c.serial
	case "amount":
		return &c.amount
	case "input":
		return &c.input
	}
	return new(int64(-1))
}

// encode returns nil for a nil schema. Avro writes a long as package binary writes a varint.
func (s *avroSchema) encode(c content) []byte {
	if s == nil {
		return nil
	}
	value := binary.BigEndian.AppendUint32([]byte{0}, uint32(s.id))
	for _, name := range s.fields {
		value = binary.AppendVarint(value, *c.field(name))
	}
	return value
}

func schemaID(value []byte) int { return int(binary.BigEndian.Uint32(value[1:schemaHeaderBytes])) }

func decode(value []byte, fields []string) (c content) {
	value = value[schemaHeaderBytes:]
	for _, name := range fields {
		number, size := binary.Varint(value)
		*c.field(name), value = number, value[size:]
	}
	return c
}
