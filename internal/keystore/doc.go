// Package keystore converts Java's key stores and trust stores, in JKS and PKCS #12, and encrypted PEM keys
// to the unencrypted PEM that package pemfile parses. The content of a file decides its format, as in Java,
// and any other file is returned as it is. Errors name the file and never contain a password.
//
// The package reads and writes no files, so a decrypted key is only in memory. Any package may import it.
//
// This package is not part of the supported API.
package keystore
