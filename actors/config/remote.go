package config

import (
	"cmp"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/bucket"
)

// remote checks [remote]. No reason quotes a URL, which may have a password.
func (v validator) remote(r *Remote, dataDir string) {
	r.fillIn()
	v.ranges("remote.")
	v.oneOf("remote.backup_topics", r.BackupTopics, []string{"compacted", "all", "none"})
	if r.AgeAcceptPlain && r.AgeKeyFile == "" {
		v.found.add("", "remote.age_accept_plain", "has no use without remote.age_key_file")
	}
	if r.URL == "" && r.AgeKeyFile != "" {
		v.found.add("", "remote.age_key_file", "has no use without remote.url, which names the bucket")
	}
	if r.URL == "" {
		v.withoutService(r, "has no use without remote.url, which names the bucket")
		return
	}
	if err := bucket.CheckURL(r.URL); err != nil {
		v.found.add("", "remote.url", err.Error())
		return
	}
	folder, isFolder := r.folder()
	if !isFolder {
		v.service(r)
		return
	}
	v.withoutService(r, "has no use with a folder; remote.url would begin with s3://, gs:// or azblob://")
	if inside(folder, dataDir) {
		v.found.add("", "remote.url", "is inside data_dir and would be lost with it; name a folder that all "+
			"nodes share, on another disk")
	} else if inside(dataDir, folder) {
		v.found.add("", "remote.url", "has data_dir inside it; name a folder that holds nothing else")
	}
}

// fillIn gives the defaults to programs that build a Config without this section, or with only a URL.
func (r *Remote) fillIn() {
	usual := Default().Remote
	r.BackupTopics = keyword(r.BackupTopics, usual.BackupTopics)
	r.Addressing = keyword(r.Addressing, usual.Addressing)
	r.Encryption = keyword(r.Encryption, usual.Encryption)
	r.KMSKeyID = strings.TrimSpace(r.KMSKeyID)
}

// keyword returns text in lower case and without spaces around it, or usual if nothing is left.
func keyword(text, usual string) string {
	return cmp.Or(strings.ToLower(strings.TrimSpace(text)), usual)
}

// folder returns the path that a valid URL names, unless it is one of a service.
func (r *Remote) folder() (string, bool) {
	if !strings.Contains(r.URL, "://") {
		return r.URL, true
	}
	address, err := url.Parse(r.URL)
	if err != nil || address.Scheme != "file" {
		return "", false
	}
	return address.Path, true
}

// inside reports whether path is folder or lies below it. It compares names and follows no symlinks, so that
// a hanging mount cannot block startup.
func inside(path, folder string) bool {
	path, pathErr := filepath.Abs(path)
	folder, folderErr := filepath.Abs(folder)
	relative, err := filepath.Rel(folder, path)
	return pathErr == nil && folderErr == nil && err == nil && filepath.IsLocal(relative)
}

// withoutService refuses the settings that only services have, except those that are used.
func (v validator) withoutService(r *Remote, reason string, used ...string) {
	for _, s := range []struct {
		key   string
		isSet bool
	}{
		{"remote.endpoint", r.Endpoint != ""}, {"remote.region", r.Region != ""},
		{"remote.access_key", r.AccessKey != ""}, {"remote.secret_key", r.SecretKey != ""},
		{"remote.role", r.Role}, {"remote.ca", r.CA != ""}, {"remote.kms_key_id", r.KMSKeyID != ""},
		{"remote.addressing", r.Addressing != bucket.AddressingAuto},
		{"remote.encryption", r.Encryption != bucket.EncryptionNone}, {"remote.sas_token", r.SASToken != ""},
	} {
		if s.isSet && !slices.Contains(used, strings.TrimPrefix(s.key, "remote.")) {
			v.found.add("", s.key, reason)
		}
	}
}

// service checks the settings of a bucket at a service. A URL alone is valid, since the cluster's policy and
// the command init check it without credentials; bucket.Open tells that those are missing.
func (v validator) service(r *Remote) {
	scheme, endpoint := bucket.SchemeOf(r.URL), strings.TrimSuffix(r.Endpoint, "/")
	reason := "has no use with a remote.url that begins with " + scheme + "://"
	switch scheme {
	case bucket.SchemeAzure:
		v.withoutService(r, reason, "endpoint", "ca", "secret_key", "sas_token", "role")
		v.azureCredentials(r)
		endpoint = bucket.WithoutAccount(endpoint, r.URL)
	case bucket.SchemeGoogle:
		v.withoutService(r, reason, "endpoint", "ca", "access_key", "secret_key")
	default:
		v.withoutService(r, reason, "endpoint", "ca", "access_key", "secret_key", "role", "region", "addressing",
			"encryption", "kms_key_id")
		v.s3(r)
	}
	if r.Endpoint != "" {
		v.endpoint(r, endpoint)
	}
}

func (v validator) azureCredentials(r *Remote) {
	switch {
	case r.SecretKey != "" && r.SASToken != "":
		v.found.add("", "remote.sas_token", "has no use with remote.secret_key: set only one of them")
	case r.Role && (r.SecretKey != "" || r.SASToken != ""):
		v.found.add("", "remote.role", "has no use with remote.secret_key or remote.sas_token: set only one")
	}
}

func (v validator) s3(r *Remote) {
	v.oneOf("remote.addressing", r.Addressing,
		[]string{bucket.AddressingAuto, bucket.AddressingPath, bucket.AddressingVirtualHost})
	v.oneOf("remote.encryption", r.Encryption,
		[]string{bucket.EncryptionNone, bucket.EncryptionS3, bucket.EncryptionKMS})
	if r.KMSKeyID != "" && r.Encryption != bucket.EncryptionKMS {
		v.found.add("", "remote.kms_key_id", "has no use unless remote.encryption is sse-kms")
	}
	switch {
	case r.AccessKey != "" && r.SecretKey == "":
		v.found.add("", "remote.secret_key", "is missing; it goes with remote.access_key")
	case r.AccessKey == "" && r.SecretKey != "":
		v.found.add("", "remote.access_key", "is missing; it goes with remote.secret_key")
	case r.AccessKey != "" && r.Role:
		v.found.add("", "remote.role", "has no use with remote.access_key: leave one of them away")
	}
}

func (v validator) endpoint(r *Remote, endpoint string) {
	address, err := url.Parse(endpoint)
	switch {
	case err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https":
		v.found.add("", "remote.endpoint", "is no URL like https://s3.example.com:9000")
	case address.User != nil || address.Path != "" || address.RawQuery != "":
		v.found.add("", "remote.endpoint", "has more than a scheme, a host and a port; the bucket is in "+
			"remote.url, and keys have settings of their own")
	case address.Scheme == "http" && r.CA != "":
		v.found.add("", "remote.ca", "has no use with an endpoint that begins with http://")
	case r.Addressing == bucket.AddressingVirtualHost && net.ParseIP(address.Hostname()) != nil:
		v.found.add("", "remote.addressing", "cannot be virtual-host with an IP address as remote.endpoint")
	}
}
