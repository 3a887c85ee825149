package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

const (
	home       = "https://github.com/chronik-go/chronik"
	maintainer = "Chronik <chronik-go@users.noreply.github.com>"
	summary    = "Kafka-compatible message broker in one static binary"

	description = "Every Kafka client works with it unchanged. A record that was acknowledged\n" +
		"has been synced to disk, in a cluster on most of its replicas."
)

// packages writes a .deb and an .rpm for each CPU architecture.
func (r *release) packages() error {
	shared, err := r.sharedFiles()
	if err != nil {
		return err
	}
	for _, t := range r.targets {
		if t.os != "linux" {
			continue
		}
		for kind, packager := range map[string]nfpm.Packager{"deb": deb.Default, "rpm": rpm.DefaultRPM} {
			info := r.describe(t, append(r.programFiles(t), shared...))
			adapt(info, kind)
			var out bytes.Buffer
			if err := packager.Package(info, &out); err != nil {
				return fmt.Errorf("make the .%s for %s: %w", kind, t, err)
			}
			if err := r.save(packager.ConventionalFileName(info), out.Bytes()); err != nil {
				return err
			}
		}
	}
	return nil
}

// describe says what both kinds of package say about themselves.
func (r *release) describe(t target, contents files.Contents) *nfpm.Info {
	info := &nfpm.Info{
		Name: "chronik", Version: packageVersion(r.version), VersionSchema: "none", Release: "1",
		Arch: t.arch, Platform: t.os, Section: "net", Priority: "optional",
		Maintainer: maintainer, Vendor: "Chronik", Homepage: home, License: "Apache-2.0",
		Description: description,
		MTime:       r.time, DisableGlobbing: true,
	}
	info.Contents = contents
	info.RPM.Summary, info.RPM.Group, info.RPM.BuildHost = summary, "System Environment/Daemons", "localhost"
	info.RPM.Compression, info.Deb.Compression = "gzip:6", "gzip:6"
	return info
}

// adapt adds what is different: what runs at installation and removal, and what that needs.
func adapt(info *nfpm.Info, kind string) {
	folder := filepath.Join(root, "packaging", "linux", kind)
	if kind == "deb" {
		info.Description = summary + "\n" + description // Debian has no field for each of them
		info.Depends = []string{"adduser"}
		info.Scripts = nfpm.Scripts{
			PostInstall: filepath.Join(folder, "postinst"),
			PreRemove:   filepath.Join(folder, "prerm"),
			PostRemove:  filepath.Join(folder, "postrm"),
		}
		return
	}
	info.Depends = []string{"/usr/sbin/useradd", "/usr/sbin/groupadd"}
	info.Scripts = nfpm.Scripts{
		PreInstall:  filepath.Join(folder, "pre"),
		PostInstall: filepath.Join(folder, "post"),
		PreRemove:   filepath.Join(folder, "preun"),
		PostRemove:  filepath.Join(folder, "postun"),
	}
}

func (r *release) programFiles(t target) files.Contents {
	return files.Contents{
		{Source: r.program(t), Destination: "/usr/bin/chronik-server", FileInfo: mode(0o755)},
		{Source: "chronik-server", Destination: "/usr/bin/chronik", Type: files.TypeSymlink},
	}
}

// sharedFiles returns the architecture-independent files, at the paths that each package format expects.
func (r *release) sharedFiles() (files.Contents, error) {
	linux := func(name string) string { return filepath.Join(root, "packaging", "linux", name) }
	all := files.Contents{
		{
			Source:      linux("chronik.service"),
			Destination: "/usr/lib/systemd/system/chronik.service", FileInfo: mode(0o644),
		},
		{
			Source: linux("chronik.toml"), Destination: "/etc/chronik/chronik.toml", Packager: "rpm",
			Type: files.TypeConfigNoReplace, FileInfo: &files.ContentFileInfo{Mode: 0o640, Group: "chronik"},
		},
		// The postinst of the .deb copies this file to /etc/chronik at the first installation.
		{Source: linux("chronik.toml"), Destination: "/usr/share/chronik/chronik.toml", FileInfo: mode(0o644)},
		{Destination: "/etc/chronik", Packager: "deb", Type: files.TypeDir, FileInfo: mode(0o755)},
		{
			Source: filepath.Join(root, "LICENSE"), Destination: "/usr/share/licenses/chronik/LICENSE",
			Packager: "rpm", Type: files.TypeRPMLicense, FileInfo: mode(0o644),
		},
		{
			Source: filepath.Join(root, "CHANGELOG.md"), Destination: "/usr/share/doc/chronik/CHANGELOG.md",
			Packager: "rpm", Type: files.TypeRPMDoc, FileInfo: mode(0o644),
		},
	}
	made, err := r.madeFiles()
	if err != nil {
		return nil, err
	}
	for _, one := range made {
		name := filepath.Join(r.work, fmt.Sprintf("made-%d", len(all)))
		if err := os.WriteFile(name, one.text, 0o600); err != nil {
			return nil, err
		}
		all = append(all, &files.Content{
			Source: name, Destination: one.path, Packager: one.packager, FileInfo: mode(0o644),
		})
	}
	return all, nil
}

func mode(m os.FileMode) *files.ContentFileInfo { return &files.ContentFileInfo{Mode: m} }
