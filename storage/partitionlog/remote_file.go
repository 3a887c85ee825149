package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The table of remote segments grows with the years, and every file of the write-ahead log begins with the
// States of all logs. So a State has only the number and the start of the table, and the rest is in a file,
// <number>.remote, which a flush writes when the number has changed:
//
//	version   uint8    1
//	table     RemoteTable.encode
//	CRC-32C   uint32   of everything before
const (
	remoteVersion = 1
	// MaxRemoteBytes is the largest such file that is read: ten million segments.
	MaxRemoteBytes = 256 << 20
)

// File returns the content of the file of a table.
func (t *RemoteTable) File() []byte { return format.WithChecksum(t.encode([]byte{remoteVersion})) }

// ParseRemoteFile reads what File writes. It returns nil if that is damaged.
func ParseRemoteFile(data []byte) *RemoteTable {
	d := format.Checked(data, remoteVersion)
	if table := decodeTable(&d); d.Done() {
		return table
	}
	return nil
}

// writeRemote writes the captured table unless its file is durable already.
func (c *capture) writeRemote() error {
	if c.remote == nil || c.files.remoteDurable.Load() == c.remote.Number {
		return nil
	}
	c.files.note(&c.files.remotes, protocol.Offset(c.remote.Number))
	return c.files.replace(format.RemoteName(c.remote.Number), c.remote.File(), true)
}

// loadRemote reads the table that the state names.
func (o *opening) loadRemote() error {
	l, number := o.log, o.state.Remote
	if number == 0 {
		return nil
	}
	name := l.files.path(format.RemoteName(number))
	data, err := vfs.ReadFile(l.files.fs, name, MaxRemoteBytes)
	if err != nil {
		return requiredFileError(name, err)
	}
	table := ParseRemoteFile(data)
	if table == nil || table.Number != number {
		return &CorruptError{File: name, Reason: "it is no table of remote segments"}
	}
	l.remote = table.From(o.state.RemoteStart)
	l.eviction.allowed = o.state.EvictTo
	l.files.remoteDurable.Store(number)
	return nil
}

// RecoverRemoteTable replaces a lost table by the segments that the bucket has, if they reach the local part
// of the log.
func RecoverRemoteTable(number uint64, listed []RemoteSegment, start, local protocol.Offset) *RemoteTable {
	t := &RemoteTable{Number: number, Start: local, End: local}
	if n := len(listed); n > 0 && listed[n-1].End >= local {
		t.Start, t.End = max(start, listed[0].Base), listed[n-1].End
		t.segments, t.firstGroup, t.bytes = listed, listed[0].Group, bytesOf(listed)
		// The leader epochs of the evicted records are lost, as those of adopted segments are.
		t.adoptedEnd, t.epochs = local, format.Epochs{{Epoch: 0, Start: t.Start}}
	}
	return t
}
