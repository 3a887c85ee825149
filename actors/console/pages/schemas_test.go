package pages_test

import (
	"encoding/pem"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/registrytest"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

const (
	invoices = "/topics/invoices/records"
	oslo     = "\x00\x00\x00\x00\x03\x54\x08Oslo" // {"number":42,"to":{"city":"Oslo"}}
)

// shows checks that a page has a status and some texts, and lacks the texts that begin with "!".
func (b *browser) shows(path string, status int, texts ...string) string {
	b.t.Helper()
	got, page := b.get(path)
	if got != status || strings.Contains(page, "<img") {
		b.t.Errorf("%s: got %d, want %d and no markup of users: %s", path, got, status, between(page, "<main", "</main>"))
	}
	for _, text := range texts {
		if part, lacks := strings.CutPrefix(text, "!"); strings.Contains(html.UnescapeString(page), part) == lacks {
			b.t.Errorf("%s: want %q, got %.3000s", path, text, between(page, `id="live"`, "</main>"))
		}
	}
	return page
}

// withRegistry runs a test on a cluster with logins and the built-in registry, which has the stage's schemas.
func withRegistry(t *testing.T, test func(*cluster, *sr.Client, *browser)) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, true, func(o *broker.Options) { o.Config.Registry.Bind = config.On })
		transport := &http.Transport{DialContext: c.Network.DialContext, DisableKeepAlives: true}
		client, err := serde.NewClient("http://node-1:8081", transport, sr.BasicAuth(stage.Admin, stage.Password))
		c.must(err)
		c.create("invoices", 3)
		c.must(stage.RegisterSchemas(c.ctx, client))
		c.client = c.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		test(c, client, c.browse(2).as(stage.Admin, stage.Password))
	})
}

func TestSubjectsVersionsAndDifferences(t *testing.T) {
	withRegistry(t, func(c *cluster, registry *sr.Client, b *browser) {
		const subject = "/schemas/subjects/invoices-value"
		hostile := "/schemas/subjects/" + url.PathEscape(stage.HostileSubject)
		b.shows("/schemas", 200, subject, hostile, "Protobuf", "BACKWARD", `"/topics/invoices"`, "!could not")
		b.shows("/schemas?q=ADDR", 200, "1 of 5 found")
		b.shows("/topics/invoices/schemas", 200, subject, "invoices-key", "shop.Refund", "!address")
		b.shows(hostile, 200, stage.HostileSubject, "JSON Schema", "!could not")
		b.shows(subject, 200, "latest, ID 4", `"note"`, "BACKWARD", "address?version=1", "diff?from=1&to=2", `"/topics/invoices"`)
		b.shows(subject+"?version=1", 200, "ID 3", `!"note"`)
		b.shows(subject+"?version=9", 404, "no version 9")
		b.shows(subject+"?version=x", 400)
		b.shows(subject+"s", 404, "no subject")
		b.shows("/schemas/subjects/address", 200, "Referenced by", "/schemas/ids/3", "/schemas/ids/4")
		if page := b.shows(subject+"/diff", 200, "<ins>"); !strings.Contains(between(page, "<del>", "</del>"), "int") {
			t.Errorf("got %s, want the old type as removed", page)
		}
		b.shows(subject+"/diff?from=2&to=latest", 200, "the same schema")
		b.shows(subject+"/diff?from=7", 200, "no version 7", "!the same schema")
		b.shows(hostile+"/diff", 200, "only one version")
		b.shows("/schemas/ids/3", 200, subject+"?version=1")
		b.shows("/schemas/ids/99", 404)
		c.must(registry.DeleteSchema(c.ctx, "invoices-value", 1, sr.SoftDelete))
		b.shows("/schemas/ids/3", 200, "soft-deleted", "Invoice")

		id, err := registry.RegisterSchema(c.ctx, ":.staging:counts-value", sr.Schema{Schema: `"int"`}, -1, -1)
		c.must(err)
		_, err = c.admin.CreateTopic(c.ctx, 1, 3, map[string]*string{"schema.context": new("staging")}, "counts")
		c.must(err)
		link := fmt.Sprintf("/schemas/ids/%d?context=staging", id)
		b.post("/topics/counts/records", "do", "write", "value", "4711", "value-subject", "counts-value")
		b.shows("/topics/counts/records?value=471", 200, ">4711<", link)
		b.shows("/topics/counts/schemas", 200, link)
		b.shows("/schemas", 200, link)
		b.shows(link, 200, ":.staging:counts-value")
	})
}

func TestRecordsAreEncodedDecodedAndSearched(t *testing.T) {
	withRegistry(t, func(c *cluster, _ *sr.Client, b *browser) {
		write := func(status int, want string, fields ...string) {
			got, page := b.post(invoices, append([]string{"do", "write", "partition", "0"}, fields...)...)
			if got != status || !strings.Contains(page, want) {
				t.Errorf("%.80q: got %d %s, want %q", fields, got, between(page, `class="message`, "</p>"), want)
			}
		}
		long := `{"number":9007199254740993,"to":{"city":"<img src=x>"},"note":"` + strings.Repeat("x", 900) + `"}`
		for partition := range 3 {
			write(200, "at offset 0", "partition", fmt.Sprint(partition), "key", `"ann"`, "key-subject", "invoices-key",
				"value", "\ufeff"+long+"\r\n", "value-subject", " invoices-value ")
		}
		write(400, "does not fit version 1", "value", `{"number":"x"}`, "value-subject", "invoices-value", "value-version", "1")
		write(400, "not found", "value", "{}", "value-subject", "none")
		write(400, "needs a subject", "value", "{}", "value-version", "1")
		write(200, "at offset 1", "value", `{"percent":3}`, "value-subject", "invoices-shop.Refund", "value-message", "Fee")
		write(200, "at offset 2", "value", `{"a": 1}`, "value-subject", stage.HostileSubject)
		write(200, "at offset 3", "null", "on", "value-subject", "invoices-value")
		b.shows(invoices, 200, `{"number":9007199254740993,`, `{"percent":3}`, `{"a":1}`, "/schemas/ids/4", "!not decoded")
		b.shows("/records/invoices/0/0", 200, `"number": 9007199254740993`, "Raw bytes", "00 00 00 00 04", "/schemas/ids/2")
		b.shows("/records/lines?topic=invoices&at=0.3", 200, `"value":null`)
		b.shows(invoices+"?key=ann&value=740993", 200, `at="0.0"`, `at="1.0"`, `at="2.0"`, `!at="0.1"`, "That is all.")

		records := []*kgo.Record{{Topic: "invoices", Value: []byte(oslo[:8])}}
		for range 60 {
			records = append(records, &kgo.Record{Topic: "invoices", Key: make([]byte, 8), Value: []byte(oslo)})
		}
		c.produce(records...)
		b.shows("/records/invoices/0/4", 200, "Not decoded: ", "00 00 00 00 03")
		b.shows(invoices+"?key=bob", 200, "That is all.")
		first := b.shows(invoices+"?from=oldest&value=:42", 200, "searched only as bytes")
		b.shows(moreOf(first), 200, "The search has ended", "offset 4 of partition 0", "!That is all.")
	})
}

func TestSchemasFollowTheACLsOfEachUser(t *testing.T) {
	withRegistry(t, func(c *cluster, _ *sr.Client, admin *browser) {
		c.produce(&kgo.Record{Topic: "invoices", Value: []byte(oslo)})
		bob := c.looker(2, "bob")
		c.allow("bob", kmsg.ACLOperationAll, "invoices")
		refused := func() {
			admin.shows(invoices+"?value=city", 200, `"city"`)
			bob.shows(invoices, 200, "not decoded", "!city")
			bob.shows(invoices+"?value=city", 200, "Matches may be missing", "!data-at")
			bob.shows("/records/invoices/0/0", 200, "Not decoded", "!city")
			bob.shows("/schemas", 200, "!invoices-value")
			for _, path := range []string{"subjects/invoices-value", "subjects/invoices-value/diff", "ids/3"} {
				bob.shows("/schemas/"+path, 403)
			}
			if status, _ := bob.post(invoices, "do", "write", "value", `"x"`, "value-subject", "invoices-key"); status != 403 {
				t.Errorf("encoding without the permission: got %d", status)
			}
		}
		refused()
		admin.post("/access/users/bob", "again", "do=rule&what=read-subjects&on=invoices-*%0Aaddress")
		admin.shows("/access/users/bob", 200, "subjects invoices-*", "subject address")
		bob.shows(invoices+"?value=city", 200, `"city"`, "That is all.")
		bob.shows("/schemas", 200, "invoices-value", "!JSON Schema", "!could not")
		bob.shows("/schemas/subjects/invoices-value", 200, "Invoice", "!could not")
		admin.post("/access/users/bob", "again", "do=rule&may=not&what=everything-subjects&on=*")
		refused()
	})
}

// Only node 1 knows the registry, so the other nodes answer a search as older versions do.
func TestAnExternalRegistry(t *testing.T) {
	store, half := registrytest.NewStore(), 50_000
	if testing.Short() {
		half = 1000
	}
	var requests atomic.Int32
	var down atomic.Bool
	handler := store.Handler()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.Header().Set("Connection", "close") // Virtual time stands still while a real socket is open.
		if user, password, _ := r.BasicAuth(); user != "console" || password != "secret" || down.Load() {
			http.Error(w, "<img src=x>", http.StatusBadGateway)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	var records []catalog.Record
	add := func(subject string, version int) {
		records = append(records, catalog.Record{
			Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":%q,"version":%d,"magic":1}`, subject, version),
			Value: fmt.Appendf(nil, `{"subject":%q,"version":%d,"id":%[2]d,"schema":"{\"type\":\"int\",\"v\":%[2]d}"}`, subject, version),
		})
	}
	for i := range half {
		add("long", i+1)
		add(fmt.Sprint("subject-", i), 1)
	}
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := store.Append(records...); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, false, func(o *broker.Options) {
			if o.Config.NodeID == 1 {
				o.Config.Admin.Registry = config.ExternalRegistry{URL: server.URL, User: "console", Password: "secret", CA: ca}
			}
		})
		b := c.browse(1)
		b.shows("/schemas?page=2", 200, ">subject-49<", "!>subject-99<", server.URL, "!secret", "!could not")
		b.shows("/schemas/subjects/long?versions-page=2", 200, fmt.Sprint("Compare with ", half-51), "!could not")
		if requests.Load() > 160 {
			t.Errorf("two pages took %d requests, want only those for their rows", requests.Load())
		}
		b.shows("/schemas/subjects/subject-1", 200, "!/schemas/add")
		teller(t, b, "/schemas/add")("does not change an external registry", "again", `do=add&subject=fresh&schema="int"`)
		c.create("invoices", 3)
		for partition := range 3 {
			b.post(invoices, "do", "write", "partition", fmt.Sprint(partition), "value", "4711", "value-subject", "long")
		}
		if page := b.shows(invoices, 200, "That is all."); strings.Count(page, ">4711<") != 3 {
			t.Errorf("got %s, want three decoded records", page)
		}
		b.shows(invoices+"?value=471", 200, ">4711<", "does not use the same schema registry", "!That is all.")

		without := c.browse(2)
		without.shows("/schemas", 200, "--registry", "[admin.registry]")
		without.shows("/schemas/ids/1", 404, "no schema registry")
		without.shows("/records/invoices/0/0", 200, "no schema registry")
		without.shows(invoices, 200, "!not decoded", "!value-subject")

		down.Store(true)
		c.produce(&kgo.Record{Topic: "invoices", Value: []byte(oslo)})
		b.shows("/schemas", 503, "502")
		b.shows(invoices, 200, ">4711<", "not decoded")
	})
}

func TestRecordsAreDecodedByTheirSubjectAndHeader(t *testing.T) {
	withRegistry(t, func(c *cluster, registry *sr.Client, b *browser) {
		version, err := registry.CreateSchema(c.ctx, ":.staging:counts-value", sr.Schema{Schema: `"int"`})
		c.must(err)
		guid, _ := catalog.ParseGUID(version.GUID)
		c.create("counts", 1)
		c.produce(&kgo.Record{Topic: "counts", Value: []byte{0, 0, 0, 0, byte(version.ID), 2 * 41}},
			&kgo.Record{Topic: "counts", Value: []byte{2 * 42}, Headers: []kgo.RecordHeader{
				{Key: "__value_schema_id", Value: append([]byte{1}, guid[:]...)},
			}})
		byID := fmt.Sprintf("/schemas/ids/%d?subject=counts-value", version.ID)
		byGUID := "/schemas/ids/" + version.GUID + "?subject=counts-value"
		b.shows("/topics/counts/records", 200, ">41<", ">42<", byID, byGUID, "!not decoded")
		b.shows("/topics/counts/records?value=42", 200, ">42<", "!>41<")
		b.shows("/records/counts/0/1", 200, "Raw bytes", byGUID)
		b.shows(byID, 200, ":.staging:counts-value")
		b.shows(byGUID, 200, ":.staging:counts-value")
	})
}

func TestAnAmbiguousProtobufRecordIsMarked(t *testing.T) {
	withRegistry(t, func(c *cluster, registry *sr.Client, b *browser) {
		version, err := registry.CreateSchema(c.ctx, "events-value", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3";
			message E { map<int32, E> m = 1; message A { int32 credited = 1; } message B { int32 debited = 1; } }`})
		c.must(err)
		c.create("events", 1)
		c.produce(&kgo.Record{Topic: "events", Value: []byte{0, 0, 0, 0, byte(version.ID), 4, 0, 2, 8, 5}})
		b.shows("/topics/events/records", 200, "debited", ">ambiguous<")
		b.shows("/records/events/0/0", 200, "debited", "Ambiguous", "E.A")
	})
}
