// Package pemfile reads certificates and private keys from PEM files. Pool returns the CAs of a file,
// SystemPoolWith adds those of the system, and LoadKeyPair returns a certificate with its chain and key.
//
// The parser accepts files as people save them: with byte order marks, in UTF-16, with any line ends or
// none, indented, with text between the blocks, concatenated without a newline, and in any order. Lines that
// begin with # are comments. Package encoding/pem silently skips blocks in most of these forms, so it is not
// used. Errors name the file and never quote a key.
//
// The package does not watch files and does not verify chains: actors/login/certs does both. It imports
// nothing of Chronik, and any package may import it.
//
// This package is not part of the supported API.
package pemfile
