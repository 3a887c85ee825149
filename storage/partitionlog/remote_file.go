package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The table of remote segments grows with the years, and every file of the write-ahead log begins with the
// States of all logs. So a State has only the number and the start of the table, and the rest is in a file,
// <number>.remote, which a flush writes when the number has changed:
//
//	version   uint8    1
//	table     remoteTable.encode
//	CRC-32C   uint32   of everything before
const (
	remoteVersion = 1
	// maxRemoteBytes is the largest such file that is read: ten million segments.
	maxRemoteBytes = 256 << 20
)

func remoteName(number uint64) string { return fileName(protocol.Offset(number), suffixRemote) }

// writeRemote writes the captured table unless its file is durable already.
func (c *capture) writeRemote() error {
	if c.remote == nil || c.files.remoteDurable.Load() == c.remote.number {
		return nil
	}
	c.files.note(&c.files.remotes, protocol.Offset(c.remote.number))
	data := withChecksum(c.remote.encode([]byte{remoteVersion}))
	return c.files.replace(remoteName(c.remote.number), data, true)
}

// loadRemote reads the table that the state names.
func (o *opening) loadRemote() error {
	l, number := o.log, o.state.remote
	if number == 0 {
		return nil
	}
	name := l.files.path(remoteName(number))
	data, err := vfs.ReadFile(l.files.fs, name, maxRemoteBytes)
	if err != nil {
		return requiredFileError(name, err)
	}
	d := checked(data, remoteVersion)
	table := d.table()
	if !d.Done() || table.number != number {
		return &CorruptError{File: name, Reason: "it is no table of remote segments"}
	}
	l.remote = table.from(o.state.remoteStart)
	l.eviction.allowed = o.state.evictTo
	l.files.remoteDurable.Store(number)
	return nil
}
