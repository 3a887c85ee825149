package stage

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema/serde"
)

// HostileSubject must stay text in pages and in URLs.
const HostileSubject = `a/b?c#d%2F <img src=x>"`

// RegisterSchemas gives the IDs 1 to 6 of an empty registry to the subjects address, invoices-key,
// invoices-value (two versions), invoices-shop.Refund and HostileSubject.
func RegisterSchemas(ctx context.Context, client *sr.Client) error {
	invoice := func(number, more string) sr.Schema {
		return sr.Schema{
			Schema: `{"type":"record","name":"Invoice","fields":[{"name":"number","type":"` + number + `"},` +
				`{"name":"to","type":"Address"}` + more + `]}`,
			References: []sr.SchemaReference{{Name: "Address", Subject: "address", Version: 1}},
		}
	}
	for _, one := range []struct {
		subject string
		schema  sr.Schema
	}{
		{"address", sr.Schema{
			Schema: `{"type":"record","name":"Address","fields":[{"name":"city","type":"string"}]}`,
		}},
		{"invoices-key", sr.Schema{Schema: `"string"`}},
		{"invoices-value", invoice("int", "")},
		{"invoices-value", invoice("long", `,{"name":"note","type":"string","default":"","doc":"<img src=x>"}`)},
		{"invoices-shop.Refund", sr.Schema{
			Type:   sr.TypeProtobuf,
			Schema: `syntax = "proto3"; message Refund { int32 cents = 1; } message Fee { int32 percent = 1; }`,
		}},
		{HostileSubject, sr.Schema{Type: sr.TypeJSON, Schema: `{"title":"</pre><img src=x>","type":"object"}`}},
	} {
		if _, err := client.RegisterSchema(ctx, one.subject, one.schema, -1, -1); err != nil {
			return fmt.Errorf("subject %q: %w", one.subject, err)
		}
	}
	return nil
}

// FurnishSchemas registers schemas and creates the topic invoices. Its first record cannot be decoded.
func (s *Stage) FurnishSchemas(ctx context.Context) error {
	var login []sr.ClientOpt
	if s.options.Logins {
		login = append(login, sr.BasicAuth(Admin, Password))
	}
	registry, err := serde.NewClient("http://node-1:8081", s.HTTPClient().Transport, login...)
	if err != nil {
		return err
	}
	if err := RegisterSchemas(ctx, registry); err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).CreateTopic(ctx, 1, count, nil, "invoices"); err != nil {
		return err
	}
	return client.ProduceSync(ctx,
		&kgo.Record{Topic: "invoices", Value: []byte("\x00\x00\x00\x00\x63\x02")},
		&kgo.Record{
			Topic: "invoices", Key: []byte("\x00\x00\x00\x00\x02\x06ann"),
			Value: []byte("\x00\x00\x00\x00\x03\x54\x08Oslo"),
		}).FirstErr()
}
