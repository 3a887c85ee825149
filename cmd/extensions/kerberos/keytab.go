package kerberos

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// aesTypes are the accepted encryption types, the strongest first. RFC 6649 and RFC 8429 retire DES and RC4.
var aesTypes = []int32{
	etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES256_CTS_HMAC_SHA1_96,
	etypeID.AES128_CTS_HMAC_SHA256_128, etypeID.AES128_CTS_HMAC_SHA1_96,
}

func isAES(key types.EncryptionKey) bool {
	const bytesOfAES256, bytesOfAES128 = 32, 16
	return slices.Contains(aesTypes[:2], key.KeyType) && len(key.KeyValue) == bytesOfAES256 ||
		slices.Contains(aesTypes[2:], key.KeyType) && len(key.KeyValue) == bytesOfAES128
}

var errMalformed = errors.New("malformed Kerberos data")

// safely turns a panic of the library into errMalformed.
func safely(work func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errMalformed
		}
	}()
	return work()
}

// readKeytab returns the AES keys of the wanted principals in a file, and those principals in order.
func readKeytab(
	path string, wanted func(components []string, realm string) bool,
) (*keytab.Keytab, []string, error) {
	file, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, nil, err
	}
	all, kept := keytab.New(), keytab.New()
	if safely(func() error { return all.Unmarshal(file.Text) }) != nil { // The library's error has the keys.
		return nil, nil, fmt.Errorf("%s is no keytab, or is cut off", path)
	}
	var principals []string
	for _, entry := range all.Entries {
		if isAES(entry.Key) && wanted(entry.Principal.Components, entry.Principal.Realm) {
			kept.Entries, principals = append(kept.Entries, entry), append(principals, entry.Principal.String())
		}
	}
	slices.Sort(principals)
	return kept, slices.Compact(principals), nil
}

func principalName(components []string, realm string) string {
	return strings.Join(components, "/") + "@" + realm
}
