package acl

// ForwardedPrefix and the address of a proxy are the host of a client behind that proxy, whose own address is
// not known. Only an ACL for any host allows such a client anything. A DENY for the proxy's address applies,
// because a client at that address can pretend to be forwarded.
const ForwardedPrefix = "via-"
