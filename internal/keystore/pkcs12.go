package keystore

import (
	"bytes"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The object identifiers are those of RFC 7292, except for the last, with which Java marks a trusted entry.
const (
	oidData            = "1.2.840.113549.1.7.1"
	oidEncryptedData   = "1.2.840.113549.1.7.6"
	oidKeyBag          = "1.2.840.113549.1.12.10.1.1"
	oidShroudedKeyBag  = "1.2.840.113549.1.12.10.1.2"
	oidCertBag         = "1.2.840.113549.1.12.10.1.3"
	oidFriendlyName    = "1.2.840.113549.1.9.20"
	oidLocalKeyID      = "1.2.840.113549.1.9.21"
	oidTrustedKeyUsage = "2.16.840.1.113894.746875.1.1"
)

var errDamaged = errors.New("it is damaged or incomplete, or is not encoded in DER, into which " +
	"keytool -importkeystore converts a store")

type contentInfo struct {
	Type    asn1.ObjectIdentifier
	Content asn1.RawValue `asn1:"explicit,tag:0"`
}

type safeBag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"explicit,tag:0"`
	Attributes []struct {
		Type   asn1.ObjectIdentifier
		Values asn1.RawValue
	} `asn1:"optional,set"`
}

// entry is a key or a certificate of a PKCS #12 store.
type entry struct {
	der       []byte
	alias     string
	keyID     []byte // A key has the same one as its certificate.
	trusted   bool
	encrypted bool
}

type pkcs12Store struct{ keys, certificates []entry }

// isPKCS12 reports whether content begins as a PFX does (RFC 7292, section 4): a SEQUENCE with the version 3.
func isPKCS12(content []byte) bool {
	if len(content) < 2 || content[0] != 0x30 {
		return false
	}
	header := 2
	if content[1] > 0x80 {
		header += int(content[1] - 0x80)
	}
	return len(content) > header && bytes.HasPrefix(content[header:], []byte{2, 1, 3})
}

func fromPKCS12(content []byte, passwords Passwords, wanted selection) (text []byte, err error) {
	store, err := readPKCS12(content, passwords.Store, wanted)
	if err != nil {
		return nil, fmt.Errorf("the PKCS #12 store cannot be read: %w", err)
	}
	var own []int
	for _, key := range store.keys {
		own = append(own, store.certificateOf(key))
		if wanted == keysAndCertificates {
			der, err := key.privateKey(passwords)
			if err != nil {
				return nil, fmt.Errorf("the key in the PKCS #12 store cannot be read: %w", err)
			}
			text = appendPEM(text, "PRIVATE KEY", der)
		}
	}
	withIssuers := wanted != trustedOnly && (wanted != serverCAs || len(store.keys) > 0)
	for i, certificate := range store.certificates {
		switch {
		case certificate.trusted:
			text = appendTrusted(text, certificate.der, wanted)
		case withIssuers || slices.Contains(own, i):
			text = appendPEM(text, "CERTIFICATE", certificate.der)
		}
	}
	if text == nil {
		return nil, errors.New("the PKCS #12 store has neither a key with its certificate nor a trusted entry; " +
			"keytool -importcert adds a trusted entry")
	}
	return text, nil
}

// readPKCS12 verifies the MAC, if the store has one, and returns the entries. It decrypts no keys.
func readPKCS12(content []byte, password string, wanted selection) (store pkcs12Store, err error) {
	var pfx struct {
		Version  int
		AuthSafe contentInfo
		MAC      asn1.RawValue `asn1:"optional"`
	}
	var authenticated []byte
	var safes []contentInfo
	if !parses(content, &pfx) || !parses(pfx.AuthSafe.Content.Bytes, &authenticated) ||
		!parses(authenticated, &safes) {
		return store, errDamaged
	}
	// Without a password, Java reads the certificates that are not encrypted, and does not verify the MAC.
	if pfx.MAC.FullBytes != nil && (password != "" || wanted == keysAndCertificates) {
		if err := verifyMAC(pfx.MAC.FullBytes, authenticated, password); err != nil {
			return store, err
		}
	}
	for _, safe := range safes {
		bags, err := safe.bags(password)
		if err != nil {
			return store, err
		}
		for i, bag := range bags {
			if err := store.add(bag, i == 0); err != nil {
				return store, err
			}
		}
	}
	return store, nil
}

func (c contentInfo) bags(password string) (bags []safeBag, err error) {
	switch c.Type.String() {
	case oidData:
		var plain []byte
		if !parses(c.Content.Bytes, &plain) || !parses(plain, &bags) {
			return nil, errDamaged
		}
		return bags, nil
	case oidEncryptedData:
		var data struct {
			Version int
			Info    struct {
				Type      asn1.ObjectIdentifier
				Algorithm pkix.AlgorithmIdentifier
				Encrypted []byte `asn1:"tag:0"`
			}
		}
		if !parses(c.Content.Bytes, &data) {
			return nil, errDamaged
		}
		err = decrypt(data.Info.Algorithm, data.Info.Encrypted, password, &bags)
		return bags, err
	}
	return nil, unsupported(c.Type)
}

// add ignores the bags that TLS has no use for, such as secret keys. Like Java, it pairs the first key with
// a certificate that comes later and begins its safe, if neither has a key ID.
func (s *pkcs12Store) add(bag safeBag, beginsSafe bool) error {
	const defaultKeyID = "01"
	one := bag.entry()
	switch kind := bag.Type.String(); kind {
	case oidKeyBag, oidShroudedKeyBag:
		if one.keyID == nil && len(s.keys) == 0 {
			one.keyID = []byte(defaultKeyID)
		}
		one.der, one.encrypted = bag.Value.Bytes, kind == oidShroudedKeyBag
		s.keys = append(s.keys, one)
	case oidCertBag:
		var certificate contentInfo
		if !parses(bag.Value.Bytes, &certificate) || !parses(certificate.Content.Bytes, &one.der) {
			return errDamaged
		}
		if one.keyID == nil && len(s.keys) == 1 && beginsSafe {
			one.keyID = []byte(defaultKeyID)
		}
		s.certificates = append(s.certificates, one)
	}
	return nil
}

// entry returns what the attributes of a bag say. An attribute that cannot be parsed counts as absent.
func (b safeBag) entry() (one entry) {
	for _, attribute := range b.Attributes {
		switch attribute.Type.String() {
		case oidFriendlyName:
			parses(attribute.Values.Bytes, &one.alias)
		case oidLocalKeyID:
			parses(attribute.Values.Bytes, &one.keyID)
		case oidTrustedKeyUsage:
			one.trusted = true // Java does not look at the usages that the attribute lists.
		}
	}
	return one
}

// certificateOf returns the index of a key's certificate, or -1. Like Java's PKCS12KeyStore, it takes the
// first that has the key's ID and alias, or else the last with the ID, or else the last with the alias.
func (s *pkcs12Store) certificateOf(key entry) int {
	byID, byAlias := -1, -1
	for i, one := range s.certificates {
		sameID, sameAlias := bytes.Equal(one.keyID, key.keyID), strings.EqualFold(one.alias, key.alias)
		switch sameAlias = sameAlias && key.alias != ""; {
		case one.trusted || key.keyID == nil:
		case sameID && sameAlias:
			return i
		case sameID:
			byID = i
		case sameAlias:
			byAlias = i
		}
	}
	if byID >= 0 {
		return byID
	}
	return byAlias
}

// privateKey returns a key in PKCS #8. It tries the store's password first, because keytool ignores -keypass
// for this format while the properties of Kafka often still have it.
func (e entry) privateKey(passwords Passwords) ([]byte, error) {
	if !e.encrypted {
		return e.der, nil
	}
	var info encryptedKey
	if !parses(e.der, &info) {
		return nil, errDamaged
	}
	var key struct {
		DER       asn1.RawContent
		Version   int
		Algorithm pkix.AlgorithmIdentifier
	}
	err := decrypt(info.Algorithm, info.Encrypted, passwords.Store, &key)
	if errors.Is(err, errPassword) && passwords.Key != "" {
		err = decrypt(info.Algorithm, info.Encrypted, passwords.Key, &key)
	}
	return key.DER, err
}

// parses reports whether der begins with a value of the type that into points to, and stores the value there.
func parses(der []byte, into any) bool {
	_, err := asn1.Unmarshal(der, into)
	return err == nil
}

func unsupported(id asn1.ObjectIdentifier) error {
	return fmt.Errorf("it uses %s, which is not supported; openssl converts it to unencrypted PEM", id)
}
