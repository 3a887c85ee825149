package properties

import (
	"fmt"
	"testing"
)

// The results are those of Kafka 4.4's JaasConfig for a property, and of Java 25's ConfigFile for a file.
func TestJAASIsReadAsJavaReadsIt(t *testing.T) {
	for _, test := range []struct{ options, want string }{
		{"a=\"x\" // b=\"y\"\n c=z;", "map[a:x c:z]"},
		{`a="x" /* b="y"; */ c="/* z */ //";`, "map[a:x c:/* z */ //]"},
		{"a=x / b=y\n;", "map[a:x]"},
		{"a=x/y\nb=z;", "map[a:x b:z]"},
		{"a=x/y;", "refused"},
		{"a=x /*/ b=y */;", "map[a:x]"},
		{"/* it's */ a=\"'\" // it's\r b=y;", "map[a:' b:y]"},
		{`a="\a\b\f\n\r\t\v";`, "map[a:\a\b\f\n\r\t\v]"},
		{`a="\"\\\'\q\u0041";`, `map[a:"\'qu0041]`},
		{`a="\101\60\0601\477\8\351";`, "map[a:A001'78é]"},
		{"a=\"x\\\ny\";", "map[a:x\ny]"},
		{"a=\"x\nb=\"y\";", "map[a:x b:y]"},
		{`a="x;`, "refused"},
		{`a="" "b c"=d;`, "map[a: b c:d]"},
		{"a=x a=y;", "map[a:y]"},
		{"a = é-$_.1\tb=true;", "map[a:é-$_.1 b:true]"},
		{"a=x; // end", "map[a:x]"},
		{"a=x # b=y\n;", "refused"},
		{"a=;", "refused"},
		{`a="x""y";`, "refused"},
		{"a=x", "refused"},
	} {
		text, inProperty, inFile := "a.PlainLoginModule required "+test.options, "refused", "refused"
		if module, err := ParseLoginModule(text); err == nil {
			inProperty = fmt.Sprint(module.Options)
		}
		if sections, err := ParseJAASFile("S {\n" + text + "\n};"); err == nil {
			inFile = fmt.Sprint(sections["s"][0].Options)
		}
		if inProperty != test.want || inFile != test.want {
			t.Errorf("got %q and %q, want %q", inProperty, inFile, test)
		}
	}
}

func TestKerberosPropertiesNameTheKeytabOrTheCache(t *testing.T) {
	const module = "sasl.jaas.config=a.Krb5LoginModule required "
	for text, want := range map[string]string{
		module + `useKeyTab=true storeKey=true keyTab="/k" principal="ann@A" serviceName=b;`: "GSSAPI ann@A /k  b",
		module + `useTicketCache=true ticketCache="/c" keyTab="/k";`:                         "GSSAPI   /c ",
		"sasl.kerberos.keytab=/k\nsasl.kerberos.principal=ann\nsasl.kerberos.service.name=b": "GSSAPI ann /k  b",
		"sasl.mechanisms=GSSAPI\nsasl.kerberos.principal=ann\nsasl.kerberos.kinit.cmd=true":  "GSSAPI    ",
		"sasl.username=ann\nsasl.kerberos.keytab=/k":                                         " ann   ",
		module + "useKeyTab=true;":                                           "refused",
		module + "useTicketCache=true useFirstPass=true;":                    "refused",
		module + "useTicketCache=true;\nsasl.mechanism=PLAIN":                "refused",
		"sasl.mechanism=GSSAPI\nsasl.jaas.config=PlainLoginModule required;": "refused",
	} {
		file, _ := Parse([]byte("security.protocol=SASL_PLAINTEXT\n" + text))
		got := "refused"
		if c, err := file.Client(); err == nil {
			got = fmt.Sprintf("%s %s %s %s %s", c.Mechanism, c.User, c.Kerberos.Keytab, c.Kerberos.Cache, c.Kerberos.Service)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
