package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/buildinfo"
	"debug/macho"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

var macs = []target{{"darwin", "arm64"}, {"darwin", "amd64"}}

// buildMacs makes the archives for macOS and returns their bytes, by name.
func buildMacs(t *testing.T, macs []target) (*release, map[string][]byte) {
	t.Helper()
	r, err := newRelease(macs, t.TempDir(), t.TempDir())
	if err == nil {
		err = r.archives()
	}
	if err != nil {
		t.Fatal(err)
	}
	archives := map[string][]byte{}
	names, err := filepath.Glob(filepath.Join(r.out, "*"))
	for _, name := range names {
		text, failure := os.ReadFile(name)
		archives[filepath.Base(name)], err = text, errors.Join(err, failure)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r, archives
}

// unpack returns what is in an archive, with modes and links, and the program.
func unpack(t *testing.T, r *release, archive []byte) (listed map[string]string, program []byte) {
	t.Helper()
	plain, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	listed = map[string]string{}
	for files := tar.NewReader(plain); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return listed, program
		} else if err != nil {
			t.Fatal(err)
		}
		if !header.ModTime.Equal(r.time) || header.Uid != 0 || header.Uname != "" {
			t.Errorf("%s is of %v and of user %d %q, want the time of the commit and nobody's name",
				header.Name, header.ModTime, header.Uid, header.Uname)
		}
		listed[header.Name] = header.FileInfo().Mode().String() + header.Linkname
		if filepath.Base(header.Name) == "chronik-server" {
			if program, err = io.ReadAll(files); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// macOS cannot run here, but the archives for it can be looked into: a program for the right processor, signed where
// macOS wants it, that knows its version, and the files around it. Another run makes the same bytes. With -short only
// one kind of Mac is looked at: to compile for another processor takes a minute or two the first time.
func TestArchivesForMacOSCanBeUsedThere(t *testing.T) {
	macs := macs
	if testing.Short() {
		macs = macs[:1]
	}
	r, first := buildMacs(t, macs)
	if _, second := buildMacs(t, macs); !reflect.DeepEqual(first, second) {
		t.Error("the second time other bytes were made")
	}
	for _, mac := range macs {
		folder := fmt.Sprintf("chronik-%s-darwin-%s", r.version, mac.arch)
		listed, program := unpack(t, r, first[folder+".tar.gz"])
		want := map[string]string{
			folder + "/": "drwxr-xr-x", folder + "/chronik-server": "-rwxr-xr-x",
			folder + "/chronik": "Lrwxrwxrwxchronik-server",
		}
		for _, name := range []string{"chronik.toml", "README.md", "LICENSE", "CHANGELOG.md", "NOTICES.txt"} {
			want[folder+"/"+name] = "-rw-r--r--"
		}
		if !reflect.DeepEqual(listed, want) {
			t.Errorf("%s has\n%v, want\n%v", folder, listed, want)
		}
		checkMachO(t, mac, program)
		info, err := buildinfo.Read(bytes.NewReader(program))
		if err != nil || r.versionOf(info.Main.Version) != r.version {
			t.Errorf("%s: the program is of version %s, %v, want v%s", mac, info.Main.Version, err, r.version)
		}
	}
}

// checkMachO looks at the header that macOS reads when it starts a program.
func checkMachO(t *testing.T, mac target, program []byte) {
	t.Helper()
	file, err := macho.NewFile(bytes.NewReader(program))
	if err != nil {
		t.Fatalf("%s: %v", mac, err)
	}
	if want := map[string]macho.Cpu{"amd64": macho.CpuAmd64, "arm64": macho.CpuArm64}[mac.arch]; file.Cpu != want ||
		file.Type != macho.TypeExec {
		t.Errorf("%s: got a file of type %s for %s", mac, file.Type, file.Cpu)
	}
	const codeSignature = 0x1d // LC_CODE_SIGNATURE
	signed := false
	for _, load := range file.Loads {
		signed = signed || file.ByteOrder.Uint32(load.Raw()) == codeSignature
	}
	if mac.arch == "arm64" && !signed { // such a Mac ends the program at once
		t.Errorf("%s: the program is not signed", mac)
	}
}
