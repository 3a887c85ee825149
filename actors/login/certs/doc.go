// Package certs loads, validates and hot-reloads the TLS certificates of listeners and of the links between
// nodes, and maps client certificates to principals. Open returns a Reloader, whose method Server gives the
// configuration for tls.Server. The files are PEM files, or JKS or PKCS #12 stores.
//
// # Reloading
//
// A Reloader reads its files when a client connects, but at most once a second. It also reads them every ten
// seconds, so that unusable files are reported before they affect a client, and when Reload is called.
// New connections get the new certificate, and open connections are not disturbed.
//
//	the files are                              the Reloader
//	unchanged                                  does nothing
//	changed and usable                         switches to them, and logs that
//	written a moment ago                       checks again soon: the key may still be missing
//	half replaced, malformed, missing, or      keeps the earlier files, and logs the reason once
//	have a new defect
//
// The Reloader compares contents, not modification times: tools that renew certificates copy, link and
// rename files, and some preserve the time of the original.
//
// # Validation
//
// Before files are used, their dates, key usages and host names are checked, and they are tried in an
// in-memory handshake. Changed files are refused for any defect that the files in use do not have. At
// startup there are no earlier files, so Open fails only for a defect that the node cannot work with, and
// reports the others in the Status. docs/reference/tls.md has the table.
//
// MonitorCAs reports the expiry of a CA file that belongs to no listener. Client configures a program that
// has the server's own files, and so can trust its certificate without a CA.
//
// # Revocation
//
// Files.CRL is reloaded like the other files, but by itself. Each of its lists has to be signed by a known
// CA. A handshake fails if a certificate of the other side's chain is listed, and a new list closes the open
// connections that it concerns. A file that is missing or unusable fails Open, and later keeps the earlier
// lists in use.
//
// # Principals
//
// A PrincipalMapper maps the subject of a client certificate to a principal, with the syntax of Kafka's
// ssl.principal.mapping.rules. Without rules the principal is the distinguished name as Java formats it (RFC
// 2253), such as User:CN=ann,OU=sales,O=Example. The tests compare both with the output of Java and of
// Kafka's own mapper.
//
// # Scope
//
// The package has no actor: a handshake needs the certificate on the connection's goroutine, and the only
// state is the latest usable set of files. The package does not obtain or renew certificates. It is imported
// by actors/broker, actors/login/tlsfiles and cmd.
//
// This package is not part of the supported API.
package certs
