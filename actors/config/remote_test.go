package config

import (
	"strings"
	"testing"
	"time"
)

func TestRemoteIsChecked(t *testing.T) {
	const s3, gs, azure = "s3://logs/prod", "gs://logs/prod", "azblob://account/logs/prod"
	for _, c := range []struct {
		remote Remote
		want   string // empty: it is accepted
	}{
		{Remote{URL: s3}, ""},
		{Remote{URL: s3, Endpoint: "https://s3.example.com:9000/", AccessKey: "a", SecretKey: "hunter2", CA: "ca.pem"}, ""},
		{Remote{URL: "/var/lib/chronik-bucket", BackupInterval: Unlimited, Lag: Unlimited}, ""},
		{Remote{URL: "file:///mnt/bucket"}, ""},
		{Remote{URL: "s3:/logs"}, "remote.url: is not s3://"},
		{Remote{URL: "s3://a:hunter2@logs"}, "remote.url: has a user or a password"},
		{Remote{URL: "https://logs.example.com"}, "remote.url: is that of a service"},
		{Remote{URL: "/var/lib/chronik/bucket"}, "remote.url: is inside data_dir"},
		{Remote{URL: "file:///var/lib/chronik"}, "remote.url: is inside data_dir"},
		{Remote{URL: "/var/lib"}, "remote.url: has data_dir inside it"},
		{Remote{URL: "/mnt/bucket", Region: "eu-west-1"}, "remote.region: has no use with a folder"},
		{Remote{Endpoint: "https://s3.example.com"}, "remote.endpoint: has no use without remote.url"},
		{Remote{URL: s3, AccessKey: "a"}, "remote.secret_key: is missing"},
		{Remote{URL: s3, SecretKey: "hunter2"}, "remote.access_key: is missing"},
		{Remote{URL: s3, AccessKey: "a", SecretKey: "hunter2", Role: true}, "remote.role: has no use"},
		{Remote{URL: s3, Endpoint: "s3.example.com:9000"}, "remote.endpoint: is no URL"},
		{Remote{URL: s3, Endpoint: "https://a:hunter2@s3.example.com"}, "remote.endpoint: has more than"},
		{Remote{URL: s3, Endpoint: "http://s3.example.com", CA: "ca.pem"}, "remote.ca: has no use"},
		{Remote{URL: s3, Encryption: " SSE-KMS", KMSKeyID: "alias/Logs", Addressing: "Virtual-Host"}, ""},
		{Remote{URL: s3, Encryption: "sse-c"}, "is not one of none, sse-s3, sse-kms"},
		{Remote{URL: s3, Encryption: "sse-s3", KMSKeyID: "k"}, "remote.kms_key_id: has no use"},
		{Remote{URL: "/mnt/bucket", Encryption: "sse-s3"}, "remote.encryption: has no use with a folder"},
		{Remote{URL: s3, Addressing: "dns"}, "is not one of auto, path, virtual-host"},
		{Remote{URL: s3, Addressing: "virtual-host", Endpoint: "http://127.0.0.1:9000"}, "remote.addressing: cannot"},
		{Remote{URL: s3, SASToken: "hunter2"}, "remote.sas_token: has no use with a remote.url that begins with s3://"},
		{Remote{URL: "/mnt/bucket", SASToken: "hunter2"}, "remote.sas_token: has no use with a folder"},
		{Remote{URL: gs, AccessKey: "a", SecretKey: "hunter2"}, ""},
		{Remote{URL: gs}, ""},
		{Remote{URL: azure}, ""},
		{Remote{URL: gs, AccessKey: "a", SecretKey: "hunter2", Role: true}, "remote.role: has no use"},
		{Remote{URL: gs, AccessKey: "a", SecretKey: "hunter2", Encryption: "sse-s3"}, "remote.encryption: has no use"},
		{Remote{URL: azure, Role: true}, ""},
		{Remote{URL: azure, SecretKey: "hunter2", Endpoint: "http://127.0.0.1:10000/account/"}, ""},
		{Remote{URL: azure, Endpoint: "https://account.example.com/logs"}, "remote.endpoint: has more than"},
		{Remote{URL: azure, Endpoint: "https://account.example.com?sig=hunter2"}, "remote.endpoint: has more than"},
		{Remote{URL: azure + "?sig=hunter2"}, "remote.url: has a ?"},
		{Remote{URL: azure, AccessKey: "a", SecretKey: "hunter2"}, "remote.access_key: has no use"},
		{Remote{URL: azure, Region: "westeurope"}, "remote.region: has no use"},
		{Remote{URL: azure, Addressing: "path"}, "remote.addressing: has no use"},
		{Remote{URL: azure, SecretKey: "hunter2", SASToken: "hunter2"}, "remote.sas_token: has no use"},
		{Remote{URL: azure, SASToken: "hunter2", Role: true}, "remote.role: has no use"},
		{Remote{URL: s3, CacheBytes: 1 << 20}, "remote.cache_bytes: 1MiB is not between"},
		{Remote{URL: s3, BackupRetention: Unlimited, VerifyInterval: Unlimited, VerifyBytes: Unlimited}, ""},
		{Remote{URL: s3, BackupKeepLast: -1}, "remote.backup_keep_last: -1 is not between 1 and"},
		{Remote{URL: s3, Grace: Unlimited}, "remote.grace: cannot be unlimited"},
	} {
		whole := Default()
		whole.DataDir, whole.Remote = "/var/lib/chronik", c.remote
		_, err := whole.Complete()
		switch {
		case err == nil && c.want == "":
		case err == nil || c.want == "" || !strings.Contains(err.Error(), c.want):
			t.Errorf("%+v: got %v, want %q", c.remote, err, c.want)
		case strings.Contains(err.Error(), "hunter2"):
			t.Errorf("a secret is in %q", err)
		}
	}
}

func TestProgramsWithoutRemoteGetItsDefaults(t *testing.T) {
	whole := Default()
	whole.Remote = Remote{}
	if _, err := whole.Complete(); err != nil {
		t.Fatal(err)
	}
	want := Remote{
		CacheBytes: 1 << 30, Lag: time.Hour, Grace: time.Hour, BackupInterval: 5 * time.Minute,
		BackupTopics: "all", Addressing: "auto", Encryption: "none",
		BackupRetention: 7 * 24 * time.Hour, BackupKeepLast: 12, VerifyInterval: 24 * time.Hour, VerifyBytes: 64 << 30,
	}
	if whole.Remote != want {
		t.Errorf("got %+v, want %+v", whole.Remote, want)
	}
}
