// Package keystore converts Java's key stores and trust stores, in JKS and PKCS #12, and encrypted PEM keys
// to the unencrypted PEM that package pemfile parses. The content of a file decides its format, as in Java,
// and any other file is returned as it is. Errors name the file and never contain a password.
//
// PKCS #12 is parsed here, because go-pkcs12 does not tell which certificates of a key store are trusted
// entries. It also refuses a password for a store without a MAC, refuses a whole store for one certificate
// that it cannot parse, and has no limit on iterations. The tests read what it writes.
//
// The package reads and writes no files, so a decrypted key is only in memory. Any package may import it.
//
// This package is not part of the supported API.
package keystore
