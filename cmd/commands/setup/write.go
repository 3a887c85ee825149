package setup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/lockeddir"
	"github.com/chronik-go/chronik/internal/pki"
	"github.com/chronik-go/chronik/internal/textfile"
)

const nodesFile, passwordFile, certsFolder = "nodes.txt", "admin.password", "certs"

// writer creates the missing files of a folder. After its first error it does nothing.
type writer struct {
	dir    *lockeddir.Dir
	folder string // relative to that of the cluster
	report *report
	err    error
}

func (c *cluster) write() (*report, error) {
	dir, err := lockeddir.Make(c.Dir)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	w := &writer{dir: dir, report: &report{Written: []string{}, Edited: []string{}}}
	if w.create(nodesFile, render(nodesFile, c)); len(w.report.Edited) > 0 {
		return nil, ops.Misuse("%s is for other nodes or flags, as its %s shows; name another folder with --dir",
			c.Dir, nodesFile)
	}
	if err := errors.Join(w.err, c.checkSecrets()); err != nil {
		return nil, err
	}
	if c.Password, err = w.password(); err != nil {
		return nil, err
	}
	links, err := c.certify(w.report)
	if err != nil {
		return nil, err
	}
	for i, n := range c.Nodes {
		if err := n.write(w.report, links[i]); err != nil {
			return nil, err
		}
	}
	for _, name := range []string{"admin.properties", "admin-librdkafka.properties"} {
		w.create(name, render(name, c))
	}
	if !c.InPlace {
		w.create("deploy.sh", render("deploy.sh", c))
	}
	return w.report, w.err
}

// checkSecrets refuses to make a new password or CA in the place of one that nodes may have already.
func (c *cluster) checkSecrets() error {
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(c.Dir, name))
		return !errors.Is(err, fs.ErrNotExist)
	}
	isUsed := slices.ContainsFunc(c.Nodes, func(n *node) bool { return exists(n.Folder()) })
	for _, name := range []string{passwordFile, certsFolder + "/ca.pem"} {
		if isUsed && !exists(name) {
			return fmt.Errorf("%s is missing, although the folders of the nodes were made with it; put it back",
				filepath.Join(c.Dir, name))
		}
	}
	return nil
}

// password returns the password in its file, which it creates if there is none.
func (w *writer) password() (string, error) {
	text, err := session.ReadSmall(w.dir.File(passwordFile))
	if errors.Is(err, fs.ErrNotExist) {
		password := rand.Text()
		w.create(passwordFile, []byte(password+"\n"))
		return password, w.err
	}
	if err == nil {
		text, err = textfile.Decode(text)
	}
	password := session.FirstLine(string(text))
	if err == nil && !regexp.MustCompile(`^[!#-\[\]-~]{16,}$`).MatchString(password) {
		err = ops.Misuse("%s needs a password of 16 or more ASCII characters without a blank, backslash or "+
			"double quote, which clients read differently", w.dir.File(passwordFile))
	}
	return password, err
}

// certify returns the file of each node's certificate, without its folder and suffix.
func (c *cluster) certify(r *report) (names []string, err error) {
	d, err := pki.Create(filepath.Join(c.Dir, certsFolder), time.Now())
	if err != nil {
		return nil, err
	}
	defer d.Close()
	files := func() []string {
		all, _ := fs.Glob(os.DirFS(c.Dir), certsFolder+"/*") // The pattern is valid.
		return all
	}
	before := files()
	if _, err := d.CreateCA(0); err != nil {
		return nil, err
	}
	for _, n := range c.Nodes {
		var also []string
		if n.Raft != "" {
			also = append(also, hostOf(n.Raft))
		}
		if n.Host == "localhost" { // The node reports its HTTP listener by this address.
			also = append(also, "127.0.0.1")
		}
		issued, err := d.IssueNodes([]string{n.Host}, also, 0)
		if err != nil {
			return nil, err
		}
		name := filepath.Base(issued[0].File)
		if names = append(names, strings.TrimSuffix(name, ".pem")); issued[0].Written { // It may be renewed.
			before = slices.DeleteFunc(before, func(file string) bool { return filepath.Base(file) == name })
		}
	}
	wasThere := func(file string) bool { return slices.Contains(before, file) }
	r.Written = append(r.Written, slices.DeleteFunc(files(), wasThere)...)
	return names, nil
}

func (n *node) write(r *report, certificate string) error {
	dir, err := lockeddir.Make(filepath.Join(n.Cluster.Dir, n.Folder()))
	if err != nil {
		return err
	}
	defer dir.Close()
	w := &writer{dir: dir, folder: n.Folder(), report: r}
	w.link("ca.pem", "ca.pem")
	w.link("crl.pem", "crl.pem")
	w.link("node.pem", certificate+".pem")
	w.link("node.key", certificate+".key")
	if n.open == nil {
		w.create("first-user", []byte("admin:"+n.Cluster.Password+"\n"))
		w.create("chronik.toml", render("chronik.toml", n))
	} else {
		transition, final, err := n.securedFiles()
		if err != nil {
			return fmt.Errorf("%s: %w", n.open.source.Path, err)
		}
		w.create("open.toml", n.open.source.Text)
		w.create("transition.toml", transition)
		w.create("chronik.toml", final)
	}
	if !n.Cluster.InPlace {
		w.create("install.sh", render("install.sh", n))
	}
	return w.err
}

// create writes a file that only its owner can read, unless the file exists.
func (w *writer) create(name string, text []byte) {
	if w.err != nil {
		return
	}
	switch found, err := session.ReadSmall(w.dir.File(name)); {
	case errors.Is(err, fs.ErrNotExist):
		w.err = w.dir.Create(name, text, 0o600)
		w.report.Written = append(w.report.Written, filepath.Join(w.folder, name))
	case err != nil:
		w.err = err
	case !bytes.Equal(found, text):
		w.report.Edited = append(w.report.Edited, filepath.Join(w.folder, name))
	}
}

// link makes a link to a file of the CA's folder, unless the name exists.
func (w *writer) link(name, file string) {
	if w.err != nil {
		return
	}
	target := filepath.Join("..", certsFolder, file)
	if err := w.dir.Symlink(name, target); !errors.Is(err, fs.ErrExist) {
		w.err, w.report.Written = err, append(w.report.Written, filepath.Join(w.folder, name))
	} else if found, _ := os.Readlink(w.dir.File(name)); found != target { // An ordinary file has no target.
		w.report.Edited = append(w.report.Edited, filepath.Join(w.folder, name))
	}
}
