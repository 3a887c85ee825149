// Package pki keeps a private certificate authority (CA) in a directory, and issues, renews and revokes the
// certificates of nodes and clients. Open locks the directory for changes, and Describe only reads a file.
//
//	ca.pem               the CAs that nodes and clients trust; the first one signs
//	ca.key, ca-2.key...  the key of each generation of the CA, whose common name is chronik-ca, chronik-ca-2...
//	NAME.pem, NAME.key   the certificate and the key of a node or a client
//	issued.crt           all certificates that have not expired, since a renewal leaves the earlier one valid
//	revoked.crt          all revoked certificates, whose keys no generation of the CA certifies again
//	crl.pem              a revocation list from each CA in ca.pem, which lasts as long as that CA
//
// These files are the whole state. Each is written atomically, and a key is written before its certificate,
// so an interrupted operation is completed by repeating it. A key is never overwritten, moved or deleted: a
// renewal certifies the same key again. New keys are ECDSA on P-256, which Java, librdkafka and browsers
// all accept.
//
// # Replacing the CA
//
// The operator copies the changed files after each step, so that nobody is shown a certificate from a CA that
// they do not trust yet, or trust no more.
//
//	step          ca.pem afterwards  certificates
//	AddCA         old, new           stay
//	SwitchCA      new, old           are signed by the new CA
//	RemoveOldCA   new                stay; the step is refused while one depends on the old CA
//
// The package contacts no node. Any package may import it.
//
// This package is not part of the supported API.
package pki
