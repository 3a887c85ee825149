package pages_test

import (
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
)

func TestASchemaIsAddedAfterItsVerdict(t *testing.T) {
	withRegistry(t, func(c *cluster, registry *sr.Client, admin *browser) {
		admin.shows("/schemas/subjects/invoices-value", 200, "/schemas/add?subject=invoices-value")
		admin.shows("/topics/invoices/schemas", 200, "/schemas/add?subject=invoices-value")
		admin.shows("/schemas/add?subject=invoices-value", 200, `"note"`, "Address=address:1", `"avro" selected`)
		form := func(subject, field string) []string {
			return []string{"do", "add", "subject", subject, "references", "\r\n", "schema",
				"\ufeff" + `{"type":"record","name":"Address",` + "\r\n" + `"fields":[{"name":"city","type":"string"}` + field + `]}`}
		}
		confirmed := func(fields []string) []string { return []string{"again", formOf(fields...).Encode()} }
		required, optional := form("address", `,{"name":"zip","type":"int"}`), form(" address ", `,{"name":"zip","type":"int","default":0}`)
		says := teller(t, admin, "/schemas/add")
		says(`not compatible with "address" (BACKWARD)`, required...)
		says(`{"name":"zip","type":"int"}]}</textarea>`, confirmed(required)...)
		says("is compatible with the subject (BACKWARD)", optional...)
		says("Create the subject fresh?", form("fresh", "")...)
		says("choose its format", "do", "add", "subject", "fresh", "schema", `{"type":"string"}`)
		if status, _ := admin.post("/schemas/add", form("address", `,{"name":"a","type":"none"}`)...); status != http.StatusBadRequest {
			t.Errorf("an invalid schema: got %d", status)
		}

		bob := c.looker(2, "bob")
		bob.shows("/schemas/add?subject=address", 200, "!city")
		refused := func(fields []string) {
			t.Helper()
			if status, text := bob.post("/schemas/add", fields...); status != http.StatusForbidden {
				t.Errorf("got %d %s, want 403", status, between(text, "<main", "</p>"))
			}
		}
		refused(optional)
		admin.post("/access/users/bob", "again", "do=rule&what=read-subjects&on=address")
		teller(t, bob, "/schemas/add")("You cannot add it", optional...)
		refused(confirmed(optional))
		if versions, err := registry.SubjectVersions(c.ctx, "address"); err != nil || len(versions) != 1 {
			t.Errorf("got the versions %v, %v, want no change so far", versions, err)
		}
		admin.post("/access/users/bob", "again", "do=rule&what=write-subjects&on=address")
		teller(t, bob, "/schemas/add")("was added as version 2", confirmed(optional)...)
		says("is already version 2", confirmed(optional)...)
		// As with the command, a version can be added again although it does not fit the later ones.
		says("was added as version 1", confirmed(form("grown", `,{"name":"zip","type":"int"}`))...)
		says("was added as version 2", confirmed(form("grown", ""))...)
		says("is already version 1", confirmed(form("grown", `,{"name":"zip","type":"int"}`))...)
	})
}
