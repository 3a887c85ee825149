package keystore

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"errors"
	"slices"
	"unicode"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/chronik-go/chronik/internal/bytereader"
)

// A JKS store begins with jksMagic, and ends with the SHA-1 of its password, jksSalt and its content.
const jksMagic, jksSalt = "\xfe\xed\xfe\xed", "Mighty Aphrodite"

func fromJKS(content []byte, passwords Passwords, wanted selection) (text []byte, err error) {
	if !lengthsFit(content) {
		return nil, errors.New("the Java keystore is damaged or incomplete")
	}
	store := jks.New(jks.WithOrderedAliases())
	if wanted != keysAndCertificates && passwords.Store == "" { // Java then does not verify the digest.
		entries := content[:len(content)-sha1.Size]
		digest := sha1.Sum(append([]byte(jksSalt), entries...))
		content = slices.Concat(entries, digest[:])
	}
	if !withPassword(passwords.Store, func(password []byte) error {
		return store.Load(bytes.NewReader(content), password)
	}) {
		return nil, errors.New("the password of the JKS store is missing or wrong, or the file is damaged")
	}
	for _, alias := range store.Aliases() {
		if trusted, err := store.GetTrustedCertificateEntry(alias); err == nil {
			text = appendTrusted(text, trusted.Certificate.Content, wanted)
			continue
		}
		chain, _ := store.GetPrivateKeyEntryCertificateChain(alias) // There is no third kind of entry.
		switch wanted {
		case trustedOnly, serverCAs:
			chain = chain[:min(1, len(chain))]
		case keysAndCertificates:
			var entry jks.PrivateKeyEntry
			if !withPassword(cmp.Or(passwords.Key, passwords.Store), func(password []byte) (err error) {
				entry, err = store.GetPrivateKeyEntry(alias, password)
				return err
			}) {
				return nil, errors.New("the password of the key in the JKS store is missing or wrong")
			}
			text = appendPEM(text, "PRIVATE KEY", entry.PrivateKey)
		}
		for _, certificate := range chain {
			text = appendPEM(text, "CERTIFICATE", certificate.Content)
		}
	}
	if text == nil {
		return nil, errors.New("the JKS store has no usable entries")
	}
	return text, nil
}

// withPassword reports whether open accepts a password. The library takes each byte for a character, so a
// store that Java has written needs the password in Latin-1, and one that a Go program has written in UTF-8.
func withPassword(password string, open func([]byte) error) bool {
	var latin1 []byte
	for _, character := range password {
		if character > unicode.MaxLatin1 {
			return open([]byte(password)) == nil
		}
		latin1 = append(latin1, byte(character))
	}
	return open(latin1) == nil || string(latin1) != password && open([]byte(password)) == nil
}

// lengthsFit reports whether all that a JKS store announces is in the file. The library allocates by those
// numbers before it reads, so one damaged byte in a renewed store could exhaust the memory of a node.
//
//	store:       magic(4) version(4) count(4) entry... digest(20)
//	entry:       tag(4) length(2) alias time(8), then a certificate, or for tag 1 a key
//	key:         length(4) bytes count(4) certificate...
//	certificate: in version 2 length(2) type; length(4) bytes
func lengthsFit(content []byte) bool {
	const keyTag, timeBytes = 1, 8
	r := bytereader.New(content[len(jksMagic):])
	number := func(size int) int {
		var value uint64
		for _, b := range r.Take(size) {
			value = value<<8 | uint64(b)
		}
		return int(min(value, uint64(len(content))))
	}
	version := number(4)
	r.FailIf(version != 1 && version != 2)
	for entries := number(4); entries > 0 && !r.Failed(); entries-- {
		tag, certificates := number(4), 1
		r.FailIf(tag != keyTag && tag != keyTag+1)
		r.Take(number(2) + timeBytes)
		if tag == keyTag {
			r.Take(number(4))
			certificates = number(4)
		}
		for ; certificates > 0 && !r.Failed(); certificates-- {
			if version == 2 {
				r.Take(number(2))
			}
			r.Take(number(4))
		}
	}
	r.Take(sha1.Size)
	return !r.Failed()
}
