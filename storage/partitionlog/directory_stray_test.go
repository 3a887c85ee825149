package partitionlog

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestWhatIsSetAsideIsKept: as often as it happens, whatever length the name has, and the copy that was to
// take the place of a log along with it.
func TestWhatIsSetAsideIsKept(t *testing.T) {
	for _, name := range []string{"orders-3", strings.Repeat("x", 249) + "-12345"} {
		disk := vfs.NewMem()
		dir := "/topics/" + name
		for range 3 {
			for _, one := range []string{dir, format.FutureID(1).Dir(dir)} {
				if err := vfs.MkdirAllSync(disk, one); err != nil {
					t.Fatal(err)
				}
				if err := vfs.WriteFileSync(disk, one+"/00000000000000000000.log", []byte("records")); err != nil {
					t.Fatal(err)
				}
			}
			to, err := SetAside(disk, dir, [16]byte{1})
			if err != nil {
				t.Fatal(err)
			}
			if data, err := vfs.ReadFile(disk.DurableClone(), to+"/00000000000000000000.log", 100); err != nil ||
				string(data) != "records" {
				t.Errorf("got %q, %v in %s", data, err, to)
			}
			if err := RemoveDeleted(disk, "/topics"); err != nil {
				t.Fatal(err)
			}
			if exists, err := Exists(disk, dir); exists || err != nil {
				t.Errorf("got %v, %v after %s was set aside", exists, err, name)
			}
		}
		if count, err := Strays(disk, "/topics"); err != nil || count != 6 {
			t.Errorf("got %d strays, %v, want 3 logs and 3 copies", count, err)
		}
	}
}
