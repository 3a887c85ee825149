package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"time"
)

// entry is a file, a folder or a link in an archive.
type entry struct {
	name  string
	mode  int64 // of a file 0o644 if it is 0; 0 and no text make a folder when the name ends in a slash
	text  []byte
	link  string // where a link leads
	owner int    // user and group
}

// pack writes entries as a reproducible tar file, with fixed owners and timestamps.
func pack(entries []entry, at time.Time) ([]byte, error) {
	var out bytes.Buffer
	archive := tar.NewWriter(&out)
	for _, e := range entries {
		header := &tar.Header{
			Name: e.name, Typeflag: tar.TypeReg, Mode: 0o644, Size: int64(len(e.text)), ModTime: at,
			Uid: e.owner, Gid: e.owner, Format: tar.FormatPAX,
		}
		switch {
		case e.link != "":
			header.Typeflag, header.Linkname, header.Mode = tar.TypeSymlink, e.link, 0o777
		case e.name[len(e.name)-1] == '/':
			header.Typeflag, header.Mode = tar.TypeDir, 0o755
		}
		if e.mode != 0 {
			header.Mode = e.mode
		}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(e.text); err != nil {
			return nil, err
		}
	}
	if err := archive.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// compress is gzip without a name or a time. The best compression takes three times as long as the usual one, and
// saves a hundredth.
func compress(text []byte) ([]byte, error) {
	var out bytes.Buffer
	writer, err := gzip.NewWriterLevel(&out, gzip.DefaultCompression)
	if err != nil {
		return nil, err
	}
	if _, err := writer.Write(text); err != nil {
		return nil, err
	}
	if err := writer.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// source reads a file of the repository.
func source(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
}
