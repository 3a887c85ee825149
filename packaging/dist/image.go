package main

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// user is the container's UID. It is numeric because Kubernetes cannot verify that a name is not root.
const user = 65532

// images writes a docker load archive for each CPU architecture, and a multi-platform index for registries.
func (r *release) images() error {
	var all v1.ImageIndex = mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	count := 0
	for _, t := range r.targets {
		if t.os != "linux" {
			continue
		}
		image, err := r.image(t)
		if err != nil {
			return fmt.Errorf("make the image for %s: %w", t, err)
		}
		if err := r.saveImage(image, t); err != nil {
			return err
		}
		all = mutate.AppendManifests(all, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: t.os, Architecture: t.arch}},
		})
		count++
	}
	if count == 0 {
		return nil
	}
	return r.saveIndex(all)
}

// image has the program, what it needs to check certificates, and an empty folder for data. There is no shell.
func (r *release) image(t target) (v1.Image, error) {
	program, err := os.ReadFile(r.program(t))
	if err != nil {
		return nil, err
	}
	layer, err := r.layer([]entry{
		{name: "data/", mode: 0o750, owner: user},
		{name: "etc/"},
		{name: "etc/group", text: fmt.Appendf(nil, "root:x:0:\nchronik:x:%d:\n", user)},
		{name: "etc/passwd", text: fmt.Appendf(nil,
			"root:x:0:0:root:/:/bin/false\nchronik:x:%d:%[1]d::/data:/bin/false\n", user)},
		{name: "etc/ssl/"},
		{name: "etc/ssl/certs/"},
		{name: "etc/ssl/certs/ca-certificates.crt", text: authorities()},
		{name: "usr/"},
		{name: "usr/bin/"},
		{name: "usr/bin/chronik", link: "chronik-server"},
		{name: "usr/bin/chronik-server", mode: 0o755, text: program},
		{name: "usr/share/"},
		{name: "usr/share/licenses/"},
		{name: "usr/share/licenses/chronik/"},
		{name: "usr/share/licenses/chronik/NOTICES.txt", text: r.notices},
	})
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{
		Layer: layer, History: v1.History{Created: v1.Time{Time: r.time}, CreatedBy: "make dist"},
	})
	if err != nil {
		return nil, err
	}
	return mutate.ConfigFile(image, r.config(image, t))
}

func (r *release) layer(entries []entry) (v1.Layer, error) {
	text, err := pack(entries, r.time)
	if err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(text)), nil
	}, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
}

// config says how a container is run.
func (r *release) config(image v1.Image, t target) *v1.ConfigFile {
	config, err := image.ConfigFile()
	if err != nil {
		panic("BUG: an image made here has a configuration: " + err.Error())
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Created = t.os, t.arch, v1.Time{Time: r.time}
	config.Config = v1.Config{
		Entrypoint:   []string{"/usr/bin/chronik-server"},
		Cmd:          []string{"start"},
		Env:          []string{"PATH=/usr/bin", "CHRONIK_DATA_DIR=/data", "CHRONIK_DEFAULT_HOST=0.0.0.0"},
		User:         fmt.Sprintf("%d:%[1]d", user),
		WorkingDir:   "/data",
		Volumes:      map[string]struct{}{"/data": {}},
		ExposedPorts: map[string]struct{}{"9092/tcp": {}},
		StopSignal:   "SIGTERM",
		Labels: map[string]string{
			"org.opencontainers.image.title":         "Chronik",
			"org.opencontainers.image.description":   summary,
			"org.opencontainers.image.licenses":      "Apache-2.0",
			"org.opencontainers.image.url":           home,
			"org.opencontainers.image.source":        home,
			"org.opencontainers.image.documentation": home + "/tree/main/docs",
			"org.opencontainers.image.version":       r.version,
			"org.opencontainers.image.revision":      r.revision,
			"org.opencontainers.image.created":       r.time.Format(time.RFC3339),
		},
		Healthcheck: &v1.HealthConfig{
			Test:     []string{"CMD", "/usr/bin/chronik-server", "cluster", "ready"},
			Interval: 10 * time.Second, Timeout: 6 * time.Second, Retries: 3,
			StartPeriod: 5 * time.Minute, // after a crash a node reads its log first
		},
	}
	return config
}

// authorities returns Mozilla's root CAs as PEM. It omits roots with constraints, which PEM cannot express.
func authorities() []byte {
	var out bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}) // a buffer takes it
		}
	}
	return out.Bytes()
}

// saveImage writes what docker load and podman load read.
func (r *release) saveImage(image v1.Image, t target) error {
	tags := map[name.Tag]v1.Image{}
	for _, version := range []string{strings.ReplaceAll(r.version, "+", "-"), "latest"} {
		tag, err := name.NewTag("chronik:" + version)
		if err != nil {
			return err
		}
		tags[tag] = image
	}
	file := filepath.Join(r.out, fmt.Sprintf("chronik-%s-image-%s.tar", r.version, t.arch))
	return tarball.MultiWriteToFile(file, tags)
}

// saveIndex writes the images as an OCI layout, which tools for registries read, in one file.
func (r *release) saveIndex(index v1.ImageIndex) error {
	folder := filepath.Join(r.work, "layout")
	if _, err := layout.Write(folder, index); err != nil {
		return err
	}
	var entries []entry
	err := filepath.WalkDir(folder, func(path string, found fs.DirEntry, err error) error {
		if err != nil || path == folder {
			return err
		}
		relative, err := filepath.Rel(folder, path)
		if err != nil {
			return err
		}
		if found.IsDir() {
			entries = append(entries, entry{name: filepath.ToSlash(relative) + "/"})
			return nil
		}
		text, err := os.ReadFile(path)
		entries = append(entries, entry{name: filepath.ToSlash(relative), text: text})
		return err
	})
	if err != nil {
		return err
	}
	text, err := pack(entries, r.time)
	if err != nil {
		return err
	}
	return r.save(fmt.Sprintf("chronik-%s-image-oci.tar", r.version), text)
}
