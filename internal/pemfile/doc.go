// Package pemfile reads certificates and private keys from PEM files. Pool returns the CAs of a file,
// SystemPoolWith adds those of the system, and LoadKeyPair returns a certificate with its chain and key.
//
// It accepts files as people save them: with any line ends or none, indented, with text between the blocks,
// concatenated without a newline, and in any order. Lines that begin with # are comments. Errors name the
// file and never quote a key.
//
// The package does not watch files and does not verify chains: actors/login/certs does both. Any package may
// import it.
//
// This package is not part of the supported API.
package pemfile
