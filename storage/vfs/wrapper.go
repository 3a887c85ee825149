package vfs

import "errors"

// wrapper is a File that runs the calls of another one on other goroutines. The functions of this package
// that need more than the methods of File reach that file through it.
type wrapper interface {
	// Unwrap is for calls that never wait for the disk.
	Unwrap() File
	// Change is for all others. After an error of its own, change may still be running.
	Change(change func(File) error) error
}

func unwrap(f File) File {
	if w, ok := f.(wrapper); ok {
		return w.Unwrap()
	}
	return f
}

// punchHole returns errors.ErrUnsupported if f has no holes.
func punchHole(f File, from, to int64) error {
	switch f := f.(type) {
	case wrapper:
		return f.Change(func(inner File) error { return punchHole(inner, from, to) })
	case puncher:
		return f.punch(from, to)
	}
	return errors.ErrUnsupported
}
