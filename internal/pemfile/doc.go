// Package pemfile reads certificates and keys from PEM files, for every part of the product.
//
//	roots, err := pemfile.SystemPoolWith("ca.pem")        // the machine's CAs and those of the file
//	roots, err := pemfile.Pool("ca.pem")                  // only those of the file
//	pair, err := pemfile.LoadKeyPair("me.pem", "me.key")  // a certificate with its chain and key
//
// It takes files as people save them: with byte order marks, in UTF-16, with any line ends or none, indented,
// with text between the blocks, concatenated without a newline, and in any order. Lines that begin with #
// are comments. Package encoding/pem silently skips blocks in most of these forms, so it is not used. Errors
// name the file and never quote a key.
//
// The package does not watch files and does not verify chains: actors/certs does both. It imports nothing of
// the product, and any package may import it. It is not part of the supported API.
package pemfile
