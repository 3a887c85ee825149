package bundle

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/internal/show"
)

// part names a file of the archive and the function that collects it.
type part struct {
	name string
	get  func(context.Context) ([]byte, error)
}

// file is the result of collecting a part.
type file struct {
	name string
	text []byte
	err  error // why the text is missing or incomplete
}

// collect fetches the parts concurrently and returns them in order. An error or panic affects only its part.
func collect(ctx context.Context, parts []part, done func()) []file {
	const maxParallel = 8
	files := make([]file, len(parts))
	var work errgroup.Group
	work.SetLimit(maxParallel)
	for i, one := range parts {
		work.Go(func() error {
			defer done()
			limited, cancel := context.WithTimeout(ctx, partTimeout)
			defer cancel()
			files[i] = one.file(limited)
			return nil
		})
	}
	_ = work.Wait() // nothing in it fails
	return files
}

func (p part) file(ctx context.Context) (got file) {
	got.name = p.name
	defer func() {
		if reason := recover(); reason != nil {
			got.err = fmt.Errorf("this command has failed: %v", reason)
		}
	}()
	got.text, got.err = p.get(ctx)
	return got
}

// contents returns the README.txt of the archive.
func contents(files []file, hasNode bool) []byte {
	var b strings.Builder
	b.WriteString("Collected by chronik-server debug bundle. Read it before you pass it on: it has names of\n" +
		"topics, groups and nodes, and addresses; the log may name users. It has no records, no passwords\n" +
		"and no keys.\n\nIn it:\n\n")
	gone := missing(files)
	for _, one := range files {
		if len(one.text) > 0 {
			fmt.Fprintf(&b, "  %-32s %s\n", one.name, show.Bytes(int64(len(one.text))))
		}
	}
	if len(gone) > 0 || !hasNode {
		b.WriteString("\nNot in it, or not whole:\n\n")
	}
	if !hasNode {
		b.WriteString("  the state of a node: no HTTP listener was reached; give -c FILE or --admin-url\n")
	}
	for _, line := range gone {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	return []byte(b.String())
}

// missing lists the missing or incomplete files with their errors. Consecutive files with the same error,
// such as those of a node that is down, share a line.
func missing(files []file) (lines []string) {
	for i := 0; i < len(files); {
		if files[i].err == nil {
			i++
			continue
		}
		why := files[i].err.Error()
		var names []string
		for ; i < len(files) && files[i].err != nil && files[i].err.Error() == why; i++ {
			names = append(names, files[i].name)
		}
		lines = append(lines, strings.Join(names, ", ")+": "+show.Text(why))
	}
	return lines
}

// archive writes the files into a folder of a compressed archive.
func archive(to io.Writer, folder string, files []file, now time.Time) error {
	compressed := gzip.NewWriter(to)
	out := tar.NewWriter(compressed)
	for _, one := range files {
		if len(one.text) == 0 {
			continue
		}
		header := &tar.Header{
			Typeflag: tar.TypeReg, Name: folder + "/" + one.name, Mode: 0o600, Size: int64(len(one.text)),
			ModTime: now,
		}
		if err := out.WriteHeader(header); err != nil {
			return err
		}
		if _, err := out.Write(one.text); err != nil {
			return err
		}
	}
	return errors.Join(out.Close(), compressed.Close())
}
