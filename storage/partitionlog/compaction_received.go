package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A snapshot transfer does not say how far its sender has compacted. So any record that a compacted log has
// received may have replaced an earlier one, and the log cannot be truncated below the end of the transfer.
// That offset is the content of chronik-purged, of which older releases know only whether it exists:
//
//	version         uint8    1
//	received up to  varint
//	CRC-32C         uint32   of everything before
//
// An empty file stands for 0.
const (
	receivedVersion  = 1
	maxReceivedBytes = 64
)

// noteReceived durably records the end of a snapshot transfer, before the log takes any of its records.
func (f *files) noteReceived(end protocol.Offset) error {
	if end <= protocol.Offset(f.received.Load()) {
		return nil
	}
	err := f.rewriteProgress() // Without that file, chronik-purged would say that everything may be purged.
	if err == nil {
		err = f.writeReceived(end)
	}
	if err != nil {
		return f.fail(err)
	}
	return nil
}

func (f *files) writeReceived(end protocol.Offset) error {
	f.noting.Lock()
	defer f.noting.Unlock()
	f.received.Store(int64(end))
	data := format.WithChecksum(format.AppendUvarints([]byte{receivedVersion}, end))
	err := f.replaceDurably(format.NamePurged, data)
	f.marked = f.marked || err == nil
	return err
}

// readReceived takes the whole log for received if the file is damaged.
func (o *opening) readReceived() error {
	f := o.log.files
	if !o.named[format.NamePurged] {
		return nil
	}
	data, err := vfs.ReadFile(f.fs, f.path(format.NamePurged), maxReceivedBytes)
	if err != nil && !isLost(err) || err == nil && len(data) == 0 {
		return err
	}
	d := format.Checked(data, receivedVersion)
	end := d.Offset()
	if !d.Done() {
		end = o.state.End
	}
	f.received.Store(int64(end))
	return nil
}
