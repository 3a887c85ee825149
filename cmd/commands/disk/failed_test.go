package disk

import (
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

func TestAFailedDiskIsGivenUpAndReplaced(t *testing.T) {
	inScene(t, func(s *scene) {
		n := s.Nodes[0]
		s.expect(&GiveUp{Node: 1, Dir: "/b", Force: true, Yes: true}, false, "has no failed disk /b")
		s.expect(&Format{Dir: "/b", Force: true, fs: n.Disk}, false, "only an empty directory")
		s.must(n.Stop())
		damage.Remove(n.Disk, "/b")
		s.must(n.Start())
		s.withoutAPI = true
		s.expect(new(List), true, "1 /b failed - - ")
		s.withoutAPI = false
		s.expect(new(List), true, "1 /b failed 1 3 ")
		s.expect(&GiveUp{Node: 1, Dir: "/b"}, false, "accept their loss with --force")
		s.expect(&GiveUp{Node: 1, Dir: "/b/", Force: true, Yes: true}, true, "are given up")
		s.expect(&Format{Dir: "/b", Force: true, fs: n.Disk}, false, "/b")
		s.must(vfs.MkdirAllSync(n.Disk, "/b"))
		s.expect(&Format{Dir: "/b", fs: oneFileSystem{n.Disk}}, false, "is on the root file system")
		s.expect(&Format{Dir: "/b", Force: true, fs: oneFileSystem{n.Disk}}, true, "is marked as a new disk")
		s.must(n.Stop())
		s.must(n.Start())
		time.Sleep(time.Second)
		for _, dir := range s.list() {
			if !strings.Contains(dir.State, "online") {
				s.t.Errorf("got %+v after the replacement", dir)
			}
		}
	})
}

type oneFileSystem struct{ vfs.FS }

func (oneFileSystem) Free(string) (vfs.Space, error) { return vfs.Space{IsRoot: true}, nil }
