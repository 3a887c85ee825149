// Package certs keeps the certificates of listeners and of the links between nodes up to date, and names who
// a certificate belongs to.
//
//	files := certs.Files{Cert: "server.pem", Key: "server.key"}
//	keeper, err := certs.Open(files, certs.Options{Listener: "outside"})
//	conn := tls.Server(socket, keeper.Server())
//
// # Files that change
//
// A Keeper looks at its files when a client connects, but not more than once a second, and every ten
// seconds anyway, so that files which cannot be used are reported before a client suffers. New connections
// get the new certificate; open ones go on.
//
//	the files are                              the Keeper
//	as before                                  does nothing
//	new and usable                             takes them, and says so
//	written a moment ago                       looks again soon: the key may still be missing
//	unusable: half of an exchange, a typo,     keeps the earlier ones and says why, once
//	gone, or with a new defect
//
// It compares contents, not times: tools that renew certificates copy, link and rename files, and some of
// them keep the time of the original.
//
// # Checks
//
// Files are checked before they are used: for dates, usages and names, and by a handshake in memory. Changed
// files are refused for any defect that the files in use do not have. At the start there are no earlier
// files, and a defect is an error of Open only if the node cannot work with it. The others are a part of the
// Status. docs/tls.md has the table.
//
// MonitorCAs reports the expiry of a CA file that belongs to no listener.
//
// Client is the other side for programs that have the files of the server: they trust its certificate
// without an authority.
//
// # Names
//
// Names turns the name in a client's certificate into a principal as Kafka does, with the syntax of
// ssl.principal.mapping.rules. Without rules a client is called what Java calls it: its distinguished name
// in the notation of RFC 2253, such as User:CN=ann,OU=sales,O=Example. The tests compare both with answers
// of Java and of Kafka's own mapper.
//
// # What it does not do
//
// It is no actor: certificates are needed in the middle of a handshake, on the goroutine of a connection, and
// the only state is the newest usable set of files, which anybody may read. It does not fetch or renew
// certificates. Imported by actors/broker, actors/conn, internal/tlsfiles, cmd and commands.
package certs
