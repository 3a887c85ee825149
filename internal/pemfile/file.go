package pemfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// maxFileBytes is the largest file that is read. The CAs of a whole operating system take 250 KB.
const maxFileBytes = 4 << 20

// File is the content of a file at one moment.
type File struct {
	Path     string
	Text     []byte
	Modified time.Time
}

// Read reads a file or a pipe, such as the one that a shell makes for <(command). It does not parse the text.
func Read(path string) (File, error) {
	opened, err := os.Open(path)
	if err != nil {
		return File{}, accessError(path, err)
	}
	defer func() { _ = opened.Close() }() // The file was only read.
	info, err := opened.Stat()
	switch {
	case err != nil:
		return File{}, accessError(path, err)
	case info.IsDir():
		return File{}, fmt.Errorf("%s is a folder; a container gets one in the place of a mounted file "+
			"that is missing", path)
	}
	text, err := io.ReadAll(io.LimitReader(opened, maxFileBytes+1))
	switch {
	case err != nil:
		return File{}, accessError(path, err)
	case len(text) > maxFileBytes:
		return File{}, fmt.Errorf("%s has more than %d bytes; it cannot be the right file", path, maxFileBytes)
	}
	return File{Path: path, Text: text, Modified: info.ModTime()}, nil
}

// ReadRegular is Read for a file that is read repeatedly. It refuses pipes and devices, which could block.
func ReadRegular(path string) (File, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return File{}, fmt.Errorf("%s is not an ordinary file", path)
	}
	return Read(path)
}

func accessError(path string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if full, absErr := filepath.Abs(path); absErr == nil {
			path = full // a relative path may have been meant from another folder
		}
		return notExistError(path)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s may not be read by the user that runs this program (uid %d); "+
			"change its owner or its rights, and those of its folder", path, os.Getuid())
	}
	return fmt.Errorf("%s cannot be read: %w", path, err)
}

// notExistError is the path of a missing file. It matches fs.ErrNotExist.
type notExistError string

// Error implements error.
func (e notExistError) Error() string { return string(e) + " does not exist" }

// Unwrap serves errors.Is.
func (notExistError) Unwrap() error { return fs.ErrNotExist }
