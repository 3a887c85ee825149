package server

// Door is an alias of Listener.
//
// Deprecated: Use Listener.
type Door = Listener

// Guest is an alias of PeerConn.
//
// Deprecated: Use PeerConn.
type Guest = PeerConn
