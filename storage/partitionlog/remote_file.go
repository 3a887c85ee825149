package partitionlog

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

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

// withChecksum returns data with their checksum behind them.
func withChecksum(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

// checked returns a decoder of what is between a version byte and the checksum. It has failed if either is
// wrong.
func checked(data []byte, version byte) decoder {
	n := len(data) - 4
	if n < 1 || data[0] != version || crc32.Checksum(data[:n], castagnoli) != binary.BigEndian.Uint32(data[n:]) {
		var d decoder
		d.Fail()
		return d
	}
	return newDecoder(data[1:n])
}

func remoteName(number uint64) string { return fileName(protocol.Offset(number), suffixRemote) }

// writeRemote writes the captured table unless its file is durable already.
func (c *capture) writeRemote() error {
	if c.remote == nil || c.files.remoteDurable.Load() == c.remote.number {
		return nil
	}
	c.files.addRemote(c.remote.number)
	data := withChecksum(c.remote.encode([]byte{remoteVersion}))
	return c.files.replace(remoteName(c.remote.number), data, true)
}

// addRemote notes the name of a file with a table.
func (f *files) addRemote(number uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.remotes, number) {
		f.remotes = append(f.remotes, number)
	}
}

// removeRemotesBelow removes the files of tables that are older than that of a durable State.
func (f *files) removeRemotesBelow(number uint64) error {
	older := func(one uint64) bool { return one < number }
	f.mu.Lock()
	all := f.remotes
	f.remotes = slices.DeleteFunc(slices.Clone(all), older)
	f.mu.Unlock()
	for _, one := range all {
		if !older(one) {
			continue
		}
		if err := f.fs.Remove(f.path(remoteName(one))); err != nil && !vfs.IsNotExist(err) {
			return err
		}
		f.named.Add(1)
	}
	return nil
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
