package pages

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"time"
)

// embedded has unmodified copies of libraries in static/third_party, whose versions are pinned in
// tests/interop/console/browser/package.json. The folder is not called vendor, which module zips leave out.
//
//go:embed static templates
var embedded embed.FS

// files serves styles and scripts. A browser keeps them and asks with the ETag whether they are still the
// same.
var files = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	loadFiles()
	one, exists := statics[strings.TrimPrefix(r.URL.Path, "/")]
	if !exists {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", one.kind)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", one.tag)
	http.ServeContent(w, r, r.URL.Path, time.Time{}, bytes.NewReader(one.content))
})

type static struct {
	content   []byte
	kind, tag string
}

var statics map[string]static

func readStatics() map[string]static {
	found := map[string]static{}
	err := fs.WalkDir(embedded, "static", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := embedded.ReadFile(name)
		sum := sha256.Sum256(content)
		kind := cmp.Or(mime.TypeByExtension(path.Ext(name)), "text/plain; charset=utf-8")
		found[name] = static{content: content, kind: kind, tag: `"` + hex.EncodeToString(sum[:8]) + `"`}
		return err
	})
	if err != nil {
		panic("BUG: embedded files: " + err.Error())
	}
	return found
}
