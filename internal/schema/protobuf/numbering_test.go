package protobuf

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/chronik-go/chronik/internal/schema"
)

// protocDescriptor returns what Python and .NET send for a file.
func protocDescriptor(t *testing.T, s *Schema) string {
	serialized, err := marshal(protodesc.ToFileDescriptorProto(s.file))
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(serialized)
}

// wantIndex checks the index of the message Event.name for each client that reads a stored text.
func wantIndex(t *testing.T, text, name string, want int, forGo bool) {
	t.Helper()
	s, served := mustParse(t, text), new(fileProto)
	serialized, _ := decodeBase64(mustSerialize(t, s))
	if err := unmarshal(serialized, served, s.types); err != nil {
		t.Fatal(err)
	}
	payload := mustEncode(t, s, "{}", "Event."+name)
	declared := regexp.MustCompile(`message (\w+)`).FindAllStringSubmatch(text, -1)[1:]
	got := map[string]int{
		"Java":   slices.IndexFunc(declared, func(match []string) bool { return match[1] == name }),
		"Python": slices.IndexFunc(served.MessageType[0].NestedType, func(m *messageProto) bool { return m.GetName() == name }),
		"write":  int(payload[2] / 2),
	}
	if forGo {
		got["Go"] = s.file.Messages().Get(0).Messages().ByName(protoreflect.Name(name)).Index()
		if strings.Contains(text, mapEntryOption) {
			t.Errorf("Go's parser refuses:\n%s", text)
		}
	}
	for client, index := range got {
		if index != want {
			t.Errorf("%s gives %s the index %d, want %d:\n%s", client, name, index, want, text)
		}
	}
	if read, err := s.MessageName(payload); read != "Event."+name {
		t.Errorf("got %s, %v, want %s:\n%s", read, err, name, text)
	}
}

func TestADescriptorKeepsItsIndexesForEveryReader(t *testing.T) {
	members := []string{
		"map<string, string> m%d = %[1]d;", "optional group G%d = %[1]d {}", "message N%d {}",
		"oneof o%d { group G%[1]d = %[1]d {} }",
	}
	for choice := range 4 * 4 * 4 {
		body := ""
		for i := range 3 {
			body += fmt.Sprintf(members[choice>>(2*i)&3], i+1)
		}
		written := mustParse(t, "message Event {"+body+"}")
		stored := mustParse(t, protocDescriptor(t, written))
		if reasons := schema.Full.Check(stored, written); len(reasons) > 0 {
			t.Fatal(body, reasons)
		}
		nested, declared := written.file.Messages().Get(0).Messages(), 0
		for i := range nested.Len() {
			if name := string(nested.Get(i).Name()); name[0] == 'N' {
				wantIndex(t, stored.Canonical(), name, i, true)
				wantIndex(t, stored.Normalized(), name, i, true)
				wantIndex(t, written.Normalized(), name, declared, false)
				if i != declared && stored.Normalized() == written.Normalized() {
					t.Errorf("two numberings have one normalized text: %s", body)
				}
				declared++
			}
		}
	}
}

func TestJavaCountsDeclaredEntriesUnlessItNormalizes(t *testing.T) {
	for _, entry := range []string{"LabelsEntry", "labelsEntry"} {
		text := proto3 + fmt.Sprintf(`message Event { repeated Event.%s labels = 1;
			message %[1]s { option map_entry = true; string key = 1; string value = 2; } message Deposit {} }`, entry)
		s := mustParse(t, text)
		checkForms(t, s)
		wantIndex(t, s.Canonical(), "Deposit", 1, false)
		wantIndex(t, s.Normalized(), "Deposit", 1, true)
		if !strings.Contains(s.Canonical(), "message "+entry) {
			t.Errorf("the entry has lost its name:\n%s", s.Canonical())
		}
		const value = `{"labels":{"size":"big"}}`
		wantText(t, mustDecode(t, s, mustEncode(t, s, value, "")), value)

		skipping, err := Parse(schema.Source{Text: text, SkipsMapEntries: true}, schema.DefaultLimits)
		if err != nil {
			t.Fatal(err)
		}
		wantIndex(t, skipping.Canonical(), "Deposit", 0, false)
		wantIndex(t, skipping.Normalized(), "Deposit", 0, false)
	}
}

func TestADescriptorOfJavaMayHaveItsOwnEntryName(t *testing.T) {
	s := mustParse(t, proto3+"message M { map<string, M> labels = 1; }")
	serialized, _ := decodeBase64(mustSerialize(t, s))
	renamed := strings.ReplaceAll(string(serialized), "LabelsEntry", "labelsEntry")
	wantText(t, mustParse(t, base64.StdEncoding.EncodeToString([]byte(renamed))).Normalized(), s.Normalized())
}

func TestAFileWithOnlyAPublicImportHasTheImportedMessages(t *testing.T) {
	s := mustParse(t, proto3+`import public "a";`,
		schema.Dependency{Name: "a", Text: proto3 + "package p; message A {} message B { int32 n = 1; }"})
	wantText(t, string(mustEncode(t, s, `{"n":1}`, "B")), "\x02\x02\x08\x01")
	wantText(t, s.Name(), "p.A")
}
