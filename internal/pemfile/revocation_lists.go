package pemfile

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"strings"
)

// RevocationLists returns the certificate revocation lists of a file, which has one or more in PEM or in DER.
// It is an error if any part of the file is damaged or is something else. Signatures are not checked.
func (f File) RevocationLists() (lists []*x509.RevocationList, err error) {
	der := f.Text
	if len(der) == 0 || der[0] != 0x30 || bytes.Contains(der, []byte(begin)) {
		blocks, err := f.completeBlocks()
		if err != nil {
			return nil, err
		}
		der = nil
		for i, one := range blocks {
			if one.label != "X509 CRL" {
				return nil, fmt.Errorf("%s has a %s where a revocation list (X509 CRL) belongs", f.Path, one.label)
			} else if len(one.der) == 0 {
				return nil, f.damageError(i)
			}
			der = append(der, one.der...)
		}
	}
	for len(der) > 0 {
		list, err := x509.ParseRevocationList(der)
		if err != nil && strings.Contains(err.Error(), "crl version") {
			err = fmt.Errorf("%w; it needs version 2, which openssl writes if its configuration has crlnumber", err)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: revocation list %d cannot be read: %w", f.Path, len(lists)+1, err)
		}
		lists, der = append(lists, list), der[len(list.Raw):]
	}
	return lists, nil
}
