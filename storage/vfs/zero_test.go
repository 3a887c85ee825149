package vfs

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
)

func filledFile(t *testing.T, fsys FS, name string, content []byte) File {
	t.Helper()
	err := WriteFileSync(fsys, name, content)
	file, openErr := fsys.OpenReadWrite(name)
	if err = errors.Join(err, openErr); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return file
}

func TestZeroChangesOnlyItsRange(t *testing.T) {
	for name, fsys := range map[string]FS{"/file": NewMem(), filepath.Join(t.TempDir(), "file"): osFS{}} {
		for _, holes := range []bool{false, true} {
			want := bytes.Repeat([]byte{7}, 100_000)
			file := filledFile(t, fsys, name, want)
			if !holes {
				file = struct{ File }{file}
			}
			for at := int64(10); at < 90_001; {
				reached, _, err := Zero(file, at, 90_001, 3000)
				if at, err = reached, errors.Join(err, file.Sync()); err != nil {
					t.Fatal(err)
				}
			}
			clear(want[10:90_001])
			if got, err := ReadFile(fsys, name, 1<<20); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s, holes %t: got other bytes, %v", name, holes, err)
			}
		}
	}
}

func TestZeroSparesTheBytesThatWaitInASocket(t *testing.T) {
	name, want := filepath.Join(t.TempDir(), "file"), bytes.Repeat([]byte{7}, 3000)
	file := filledFile(t, osFS{}, name, want)
	if !MayLend(file) {
		t.Skip("the file system does not show which pages are in use")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	sender, dialErr := net.Dial("tcp", listener.Addr().String())
	receiver, acceptErr := listener.Accept()
	source, err := os.Open(name)
	if err = errors.Join(dialErr, acceptErr, err); err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	_, err = sender.(*net.TCPConn).ReadFrom(source)
	if err = errors.Join(err, sender.Close(), source.Close()); err != nil {
		t.Fatal(err)
	}
	_, _, refusal := Zero(struct{ File }{file}, 0, 1000, 1000)
	_, _, holeRefusal := Zero(file, 0, 1000, 1000)
	if got, err := io.ReadAll(receiver); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the receiver got other bytes, %v; Zero returned %v and %v", err, refusal, holeRefusal)
	}
}
