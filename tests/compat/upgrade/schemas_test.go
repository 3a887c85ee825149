package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// schemasTopic stores the registry, and validated takes only records that have the schema with id 1.
const schemasTopic, validated = "_schemas", "validated"

// registryUser logs in to the registry.
const registryUser = "registrar"

func validRecord() *kgo.Record {
	return &kgo.Record{Topic: validated, Value: []byte{0, 0, 0, 0, 1, 42}}
}

// registrations get the ids from 1 on.
var registrations = []struct{ subject, schema, more string }{
	{validated + "-value", `"int"`, ""},
	{"item", `{"type":"record","name":"Item","fields":[]}`, ""},
	{"item", `{"type":"record","name":"Item","fields":[{"name":"count","type":"int","default":1}]}`, ""},
	{
		"order", `{"type":"record","name":"Order","fields":[{"name":"item","type":"Item"}]}`,
		`,"references":[{"name":"Item","subject":"item","version":1}]`,
	},
	{"protobuf", `syntax = "proto3"; message Note { string text = 1; }`, `,"schemaType":"PROTOBUF"`},
	{"json", `{"type":"object"}`, `,"schemaType":"JSON"`},
	{"deleted", `"string"`, ""},
	{"purged", `"bytes"`, ""},
}

// registryListener returns the section of a configuration file that turns the schema registry on.
func registryListener(address string) string {
	return fmt.Sprintf("\n[registry]\nbind = %q\n", address)
}

// askRegistry sends a request, written as "METHOD PATH", and decodes the response into result.
func (e endpoint) askRegistry(ctx context.Context, line, body string, result any) error {
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(ctx, method, "http://"+e.registry+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	request.SetBasicAuth(registryUser, passwordOf(registryUser))
	response, err := (&http.Transport{DialContext: e.dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("%s: %s: %s", line, response.Status, text), err)
	}
	return json.Unmarshal(text, result)
}

// register fails unless the schema gets the wanted id. more has further members of the request's JSON object.
func (e endpoint) register(ctx context.Context, subject, schema, more string, want int) error {
	var got struct{ ID int }
	err := e.askRegistry(ctx, "POST /subjects/"+subject+"/versions", fmt.Sprintf(`{"schema":%q%s}`, schema, more), &got)
	if err == nil && got.ID != want {
		err = fmt.Errorf("the schema of %s has the id %d, want %d", subject, got.ID, want)
	}
	return err
}

func (f *filler) addSchemas() error {
	if err := f.command("acl allow " + registryUser + " admin"); err != nil {
		return err
	}
	for i, r := range registrations {
		err := f.until("register", func() error { return f.endpoint.register(f.ctx, r.subject, r.schema, r.more, i+1) })
		if err != nil {
			return err
		}
	}
	change := func(line, body string) error { return f.endpoint.askRegistry(f.ctx, line, body, new(any)) }
	return errors.Join(change("PUT /config/item", `{"compatibility":"FULL"}`), change("DELETE /subjects/deleted", ""),
		change("DELETE /subjects/purged", ""), change("DELETE /subjects/purged?permanent=true", ""),
		f.create(validated, 1, 3, kept("value.schema.validation", "payload")),
		f.client.ProduceSync(f.ctx, validRecord()).FirstErr())
}

func (d *description) addSchemas(ctx context.Context) error {
	if !strings.Contains(d.String(), "topic "+validated+" ") {
		return nil
	}
	var versions []struct {
		Subject, SchemaType, Schema string
		Version, ID                 int
		Deleted                     bool
		References                  []struct {
			Name, Subject string
			Version       int
		}
	}
	var config struct{ CompatibilityLevel string }
	err := errors.Join(d.endpoint.askRegistry(ctx, "GET /schemas?deleted=true", "", &versions),
		d.endpoint.askRegistry(ctx, "GET /config/item", "", &config))
	lines := []string{"subject item: compatibility " + config.CompatibilityLevel}
	for _, v := range versions {
		lines = append(lines, fmt.Sprintf("subject %s version %d: id %d, type %q, deleted %t, references %v, %q",
			v.Subject, v.Version, v.ID, v.SchemaType, v.Deleted, v.References, v.Schema))
	}
	d.sorted(lines)
	return err
}

// resumeSchemas checks that known schemas keep their ids, that no id is given twice, and that validation is on.
// New ids begin after gap.
func (c *cluster) resumeSchemas(gap int) {
	ctx, cancel := context.WithTimeout(c.t.Context(), virtualDeadline)
	defer cancel()
	must(c.t, c.endpoint.register(ctx, "new", `"double"`, "", len(registrations)+gap+1))
	for i, r := range registrations[:len(registrations)-1] { // The last one is purged.
		must(c.t, c.endpoint.register(ctx, r.subject, r.schema, r.more, i+1))
	}
	client, err := c.endpoint.connect()
	must(c.t, err)
	defer client.Close()
	must(c.t, client.ProduceSync(ctx, validRecord()).FirstErr())
	err = client.ProduceSync(ctx, &kgo.Record{Topic: validated, Value: []byte("no schema")}).FirstErr()
	if !errors.Is(err, kerr.InvalidRecord) {
		c.t.Errorf("a record without a schema: got %v, want %v", err, kerr.InvalidRecord)
	}
}
