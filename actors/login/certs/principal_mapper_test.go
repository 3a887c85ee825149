package certs

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"
)

// Attributes of the names below.
var (
	country  = asn1.ObjectIdentifier{2, 5, 4, 6}
	state    = asn1.ObjectIdentifier{2, 5, 4, 8}
	locality = asn1.ObjectIdentifier{2, 5, 4, 7}
	street   = asn1.ObjectIdentifier{2, 5, 4, 9}
	company  = asn1.ObjectIdentifier{2, 5, 4, 10}
	unit     = asn1.ObjectIdentifier{2, 5, 4, 11}
	common   = asn1.ObjectIdentifier{2, 5, 4, 3}
	serial   = asn1.ObjectIdentifier{2, 5, 4, 5}
	surname  = asn1.ObjectIdentifier{2, 5, 4, 4}
	title    = asn1.ObjectIdentifier{2, 5, 4, 12}
	given    = asn1.ObjectIdentifier{2, 5, 4, 42}
	uid      = asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 1}
	domain   = asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}
	email    = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}
	private  = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 99999, 7}
)

func text(kind asn1.ObjectIdentifier, tag int, value string) attribute {
	return attribute{kind, asn1.RawValue{Tag: tag, Bytes: []byte(value)}}
}

func utf8Text(kind asn1.ObjectIdentifier, value string) attributeSET {
	return attributeSET{text(kind, asn1.TagUTF8String, value)}
}

var distinguished = []struct {
	about string
	parts []attributeSET
}{
	{"ordinary", []attributeSET{
		{text(country, asn1.TagPrintableString, "US")}, utf8Text(state, "MD"), utf8Text(locality, "Fulton"),
		utf8Text(company, "Example"), utf8Text(unit, "Sales"), utf8Text(common, "ann"),
	}},
	{"domain components", []attributeSET{
		{text(domain, asn1.TagIA5String, "com")}, {text(domain, asn1.TagIA5String, "example")}, utf8Text(uid, "ann"),
	}},
	{"comma and blanks inside", []attributeSET{utf8Text(company, "Example, Inc."), utf8Text(common, "Lee,  Ann")}},
	{"every special character", []attributeSET{utf8Text(common, `a,b+c"d\e<f>g;h=i#j/k`)}},
	{"blanks at the ends", []attributeSET{utf8Text(common, "  ann  ")}},
	{"only blanks", []attributeSET{utf8Text(common, "   ")}},
	{"carriage returns", []attributeSET{utf8Text(common, "\rann\r b\r")}},
	{"hash at the beginning", []attributeSET{utf8Text(common, "#1 ann")}},
	{"comma at the end", []attributeSET{utf8Text(common, "ann, ")}},
	{"not ASCII", []attributeSET{utf8Text(company, "Käse & Söhne"), utf8Text(common, "Анна 安 🔑")}},
	{"several attributes in one part", []attributeSET{
		utf8Text(company, "Example"),
		{text(common, asn1.TagUTF8String, "ann"), text(uid, asn1.TagUTF8String, "a+1")},
	}},
	{"several in another order", []attributeSET{
		{text(unit, asn1.TagUTF8String, "b"), text(common, asn1.TagUTF8String, "ann"), text(unit, asn1.TagUTF8String, "a")},
	}},
	{"e-mail address", []attributeSET{
		utf8Text(common, "ann"), {text(email, asn1.TagIA5String, "ann@example.com")},
	}},
	{"attributes without a keyword", []attributeSET{
		utf8Text(serial, "17"), utf8Text(surname, "Lee"), utf8Text(title, "Dr."), utf8Text(given, "Ann"),
		utf8Text(private, "x"), utf8Text(street, "1 Main St."),
	}},
	{"old encodings", []attributeSET{
		{text(company, asn1.TagT61String, "Example")}, {text(unit, asn1.TagBMPString, "\x00a\x00b")},
		{text(common, asn1.TagGeneralString, "ann")},
	}},
	{"no text", []attributeSET{{text(common, asn1.TagOctetString, "ann")}}},
	{"zero byte", []attributeSET{utf8Text(common, "a\x00b")}},
	{"empty value", []attributeSET{utf8Text(company, ""), utf8Text(common, "ann")}},
	{"no name", nil},
}

func TestNamesArePrintedAsJavaDoes(t *testing.T) {
	var names, questions []string
	encoded := map[string][]byte{}
	for _, one := range distinguished {
		der, err := asn1.Marshal(one.parts)
		if err != nil {
			t.Fatal(err)
		}
		encoded[one.about] = der
		names, questions = append(names, one.about), append(questions, hex.EncodeToString(der))
	}
	answers := answersOfJava(t, "names.json", names, questions)
	for _, about := range names {
		got, err := distinguishedName(encoded[about])
		if want := answers[about]; err != nil || got != want {
			t.Errorf("%s: got %q, %v, and Java prints %q", about, got, err, want)
		}
	}
}

// rulesAndNames are rules, many of them from Kafka's documentation, each with names to apply them to.
var rulesAndNames = []struct {
	rules string
	names []string
}{
	{"DEFAULT", []string{"CN=ann,O=Example"}},
	{"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/", []string{"CN=ann,OU=ServiceUsers,O=Example", "CN=ann,O=Example"}},
	{"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, DEFAULT", []string{"CN=Ann,OU=ServiceUsers", "CN=Ann"}},
	{"RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L", []string{"CN=Duke,OU=SME,O=my,L=F,ST=MD,C=US"}},
	{"RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L", []string{"cn=Ann,O=Example", "O=Example"}},
	{"RULE:^cn=(.?),ou=(.?),dc=(.?),dc=(.?)$/$1@$2/U , DEFAULT", []string{"cn=a,ou=b,dc=c,dc=d"}},
	{`RULE:^CN=((\\, *|\w)+)(,.*|$)/$1/,DEFAULT`, []string{`CN=Lee\, Ann,OU=IT,DC=example`}},
	{"RULE:^CN=([^,ADEFLTU,]+)(,.*|$)/$1/", []string{"CN=ann,O=x", "CN=ANN,O=x"}},
	{`RULE:^CN=(.*?)\/(.*)$/$2\/$1/`, []string{"CN=host/ann"}},
	{"RULE:.*/x/", []string{"CN=ann", ""}},
	{"RULE:.*?/x/", []string{"CN=a"}},
	{"RULE:(.*)/$1@example/", []string{"CN=ann"}},
	{"RULE:(CN=)?[a-z]+/u/", []string{"CN=ann", "ann"}},
	{"RULE:CN=(.*?)/$1!/", []string{"CN=ann"}},
	{"RULE:^CN=(.*)$/$0:$1/", []string{"CN=ann"}},
	{"RULE:^CN=(.*)$/$1$4/", []string{"CN=ann"}},
	{"RULE:^CN=(.*)$/$12/", []string{"CN=ann"}},
	{"RULE:^CN=(.*)$/$01/", []string{"CN=ann"}},
	{"RULE:^CN=.*$/$1/", []string{"CN=ann"}},
	{`RULE:^CN=(.*)$/\$1\a/`, []string{"CN=ann"}},
	{`RULE:^CN=(.*)$/$/`, []string{"CN=ann"}},
	{`RULE:^CN=(?<who>.*)$/${who}!/`, []string{"CN=ann"}},
	{`RULE:^CN=(.*)$/${who}/`, []string{"CN=ann"}},
	{`RULE:^CN=(a)?(.*)$/$1-$2/`, []string{"CN=ben"}},
	{"RULE:^(.*)$/$1/U", []string{"CN=Groß,O=Σίσυφος"}},
	{"RULE:^(.*)$/$1/L", []string{"CN=ΣΊΣΥΦΟΣ", "CN=İ"}},
	{"  RULE:   /     / ,  DEFAULT  ", []string{"   ", "CN=ann"}},
	{"RULE:([A-Z]*)/$1/U   ,RULE:([a-z]+)/$1/,   DEFAULT", []string{"ANN", "ann", "Ann"}},
	{`RULE:,RULE:,/,RULE:,\//U,RULE:,/RULE:,/,RULE:,RULE:,/L,RULE:,/L,DEFAULT`, []string{",RULE:,", ",", "ann"}},
	{"RULE:^CN=(.*),O=x$/$1/,\n  RULE:^CN=(.*)$/$1/\n", []string{"CN=ann,O=x", "CN=ann"}},
	{"default", []string{"CN=ann"}},
	{"DEFAULT/L", []string{"CN=ann"}},
	{"DEFAULT DEFAULT", []string{"CN=ann"}},
	{"RULE:CN=(.*?),OU=ServiceUsers.*/$1", []string{"CN=ann,OU=ServiceUsers"}},
	{"rule:^CN=(.*?)$/$1/", []string{"CN=ann"}},
	{"RULE:^CN=(.*?)$/$1/L/U", []string{"CN=ann"}},
	{"RULE:^CN=(.*?)$/$1/LU", []string{"CN=ann"}},
	{"RULE:^CN=(.*?)$/$1/X", []string{"CN=ann"}},
	{"RULE:^CN=(.*?$/$1/", []string{"CN=ann"}},
}

func TestRulesMeanWhatTheyMeanToKafka(t *testing.T) {
	type question struct{ rules, name string }
	var names, questions []string
	asked := map[string]question{}
	for _, one := range rulesAndNames {
		for _, name := range one.names {
			about := one.rules + " <- " + name
			asked[about] = question{one.rules, name}
			names, questions = append(names, about), append(questions, fmt.Sprintf("%x %x", one.rules, name))
		}
	}
	answers := answersOfJava(t, "rules.json", names, questions)
	for _, about := range names {
		got := refused
		if rules, err := ParsePrincipalRules(asked[about].rules); err == nil {
			if name, err := rules.apply(asked[about].name); err == nil {
				got = name
			}
		}
		if want := answers[about]; got != want {
			t.Errorf("%s: got %q, and Kafka makes it %q", about, got, want)
		}
	}
}

func TestWrongRulesAreExplained(t *testing.T) {
	for rules, want := range map[string]string{
		"default":              `rule 1: "default" is neither DEFAULT nor RULE:pattern/replacement/`,
		"DEFAULT, RULE:a/b":    `rule 2: "RULE:a/b" needs two slashes`,
		"RULE:a/b/X":           `"X" behind RULE:a/b/ is neither L nor U`,
		"RULE:CN=(.*/$1/":      "missing closing )",
		"RULE:(?=a)b/c/":       "looks ahead",
		"RULE:[a-z&&[^b]]/c/":  "&&",
		"RULE:CN=.*/$1/":       "the pattern has none",
		`RULE:CN=.*/a$/`:       `write \$ for the character`,
		"RULE:CN=(.*)/${who}/": `has a $ without a group`,
	} {
		if _, err := ParsePrincipalRules(rules); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", rules, err, want)
		}
	}
}

// A quotation may end with the pattern, in Java too.
func TestAPatternMayEndInAQuotation(t *testing.T) {
	names, err := ParsePrincipalRules(`RULE:(CN|cn)=\Qann+bob/$1/, RULE:\QC:\\/$0/`)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"CN=ann+bob": "CN", `C:\\`: `C:\\`} {
		if got, err := names.apply(name); got != want || err != nil {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
		}
	}
	deep := "RULE:" + strings.Repeat("(", 1000) + "a" + strings.Repeat(")", 1000) + "/b/"
	if _, err := ParsePrincipalRules(deep); err == nil {
		t.Error("a pattern that is too deep was taken")
	}
}

// TestWithoutRulesNamesAreTakenAsTheyAre: to Kafka an empty text is a list of no rules, which lets nobody in. Here
// it is a setting that nobody has set.
func TestWithoutRulesNamesAreTakenAsTheyAre(t *testing.T) {
	for _, rules := range []string{"", " \n", ", ,,"} {
		names, err := ParsePrincipalRules(rules)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := names.apply("CN=ann"); got != "CN=ann" || err != nil {
			t.Errorf("%q: got %s, %v", rules, got, err)
		}
	}
}

func TestAClientWithoutACertificateIsAnonymous(t *testing.T) {
	var names *PrincipalMapper
	if got, err := names.Principal(nil); got != "User:ANONYMOUS" || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestANameThatNoRuleFitsDoesNotGetIn(t *testing.T) {
	names, err := ParsePrincipalRules("RULE:^CN=(.*),O=Example$/$1/")
	if err != nil {
		t.Fatal(err)
	}
	der, err := asn1.Marshal([]attributeSET{utf8Text(common, "ann")})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := names.Principal(&x509.Certificate{RawSubject: der}); err == nil {
		t.Errorf("got %s, want an error", got)
	}
}

func FuzzParseNames(f *testing.F) {
	for _, one := range rulesAndNames {
		f.Add(one.rules, one.names[0])
	}
	f.Fuzz(func(t *testing.T, rules, name string) {
		names, err := ParsePrincipalRules(rules)
		if err != nil || len(rules) > 1000 || len(name) > 1000 {
			return
		}
		if result, err := names.apply(name); err == nil && utf8.ValidString(rules+name) && !utf8.ValidString(result) {
			t.Errorf("%q makes %q of %q", rules, result, name)
		}
	})
}

func FuzzDistinguishedName(f *testing.F) {
	for _, one := range distinguished {
		der, err := asn1.Marshal(one.parts)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(der)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		if name, err := distinguishedName(der); err == nil && !utf8.ValidString(name) {
			t.Errorf("%x is printed as %q", der, name)
		}
	})
}
