package settings

import (
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// StoredNode returns the id of the node that a data directory belongs to. An unreadable directory is left to
// the start, which reports the error.
func StoredNode(dataDir string) (id int32, found bool) {
	number, err := strconv.ParseInt(storedProperty(dataDir, "node.id"), 10, 32)
	return int32(number), err == nil && number >= 0
}

// storedProperty returns a value of the identity file, or "".
func storedProperty(dataDir, name string) string { return datadir.Property(vfs.OS(), dataDir, name) }

// OverlookedData refuses a start that would leave data behind: earlier versions took blanks, quotes and ~ for
// a part of the directory's name, and made a folder that is called that.
func OverlookedData(settings *config.Config) error {
	written := settings.DataDirAsWritten()
	if written == "" || filepath.Clean(written) == filepath.Clean(settings.DataDir) {
		return nil
	}
	if _, there := StoredNode(written); !there {
		return nil
	}
	if _, there := StoredNode(settings.DataDir); there {
		return nil // and the other one came to be by mistake
	}
	return fmt.Errorf("data_dir: %q now means %q, but the data of this node is in a folder that literally has "+
		"the first name; move it to the second", written, settings.DataDir)
}
