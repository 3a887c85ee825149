// Package kerberos implements SASL/GSSAPI (RFC 4752) with gokrb5: the acceptor of the listeners, and the
// login of the commands and mirrors. Importing it fills login.KerberosSlot and kerberosclient.Slot.
//
//	client                                      node
//	AP-REQ: ticket and authenticator      ->
//	                                      <-    AP-REP with a new key      only with mutual
//	an empty message                      ->                               authentication
//	                                      <-    wrap token: no security layer is offered
//	wrap token: none is chosen            ->
//
// The node never talks to a KDC. Only the AES encryption types are accepted.
//
// The acceptor of gokrb5 is not used. It cannot answer with an AP-REP, its replay cache belongs to the
// process, and it takes the client's realm from the authenticator, which the client writes itself. The
// library's parsers panic on some malformed input, so they run within safely.
//
// This package is not part of the supported API.
package kerberos
