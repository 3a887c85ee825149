package certs

import (
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// attributeSET is a relative distinguished name (RDN), usually of one attribute. The suffix SET makes
// encoding/asn1 treat it as a set.
type attributeSET []attribute

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// keywords are the attributes that RFC 2253 has names for (section 2.3).
var keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O",
	"2.5.4.11": "OU", "0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// distinguishedName returns an encoded name as Java's X500Principal.getName prints it: by RFC 2253, the last
// part first. The ToString of crypto/x509/pkix differs in the order of attributes and in escapes, and an ACL
// matches only one spelling.
func distinguishedName(der []byte) (string, error) {
	var parts []attributeSET
	if rest, err := asn1.Unmarshal(der, &parts); err != nil || len(rest) > 0 {
		return "", fmt.Errorf("the name in the certificate is damaged: %w", err)
	}
	texts := make([]string, 0, len(parts))
	for _, part := range slices.Backward(parts) {
		attributes := make([]string, len(part))
		for i, one := range part {
			attributes[i] = one.text()
		}
		texts = append(texts, strings.Join(attributes, "+"))
	}
	return strings.Join(texts, ","), nil
}

// text returns TYPE=value. An attribute without a keyword, or whose value is no text, shows its encoding.
func (a attribute) text() string {
	keyword, known := keywords[a.Type.String()]
	if !known {
		return a.Type.String() + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	switch a.Value.Tag {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagT61String, asn1.TagIA5String,
		asn1.TagGeneralString, asn1.TagBMPString, tagUniversalString:
		return keyword + "=" + escape(a.Value.Bytes)
	}
	return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
}

const tagUniversalString = 28

// escape escapes the special characters of an attribute value. Like Java, it reads every ASN.1 string type
// as UTF-8.
func escape(value []byte) string {
	text := string([]rune(string(value)))
	const blanks = " \r" // escaped at both ends
	begin := len(text) - len(strings.TrimLeft(text, blanks))
	end := len(strings.TrimRight(text, blanks))
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == 0:
			b.WriteString(`\00`)
			continue
		case strings.ContainsRune(`,=+<>#;"\`, r), i < begin, i >= end:
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
