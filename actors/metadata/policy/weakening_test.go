package policy

import (
	"strings"
	"testing"
)

func TestEverySettingThatGuardsSaysWhatAWeakerValueMeans(t *testing.T) {
	for key, r := range rules {
		guards := r.guards || strings.HasPrefix(key, oauthPrefix) && r.stricter != nil
		expires := key == "log.producer_expiration" || r.keepsAll != "" && !strings.HasPrefix(key, "log.")
		if want := guards && !expires; (weakenings[key] != "") != want {
			t.Errorf("%s: got the sentence %q, want one: %v", key, weakenings[key], want)
		}
	}
}

func TestOnlyAWeakerValueIsAWeakening(t *testing.T) {
	for _, test := range []struct{ key, strict, weak, want string }{
		{keyACLs, "true", "false", "no ACL applies"},
		{keySuperUsers, "User:ann", "User:ann;User:bob", "super users: User:bob."},
		{"log.retention_time", "unlimited", "7d", "for 7d instead of unlimited"},
		{"oauth.scope", "read,write", "read", "a scope of read,write"},
		{"remote.backup_topics", "all", "none", "none instead of all"},
	} {
		change := func(before, after string) string {
			return Plan{Before: Entry{Key: test.key, Value: before}, After: Entry{Key: test.key, Value: after}}.Weakening()
		}
		if got := change(test.strict, test.weak); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.key, got, test.want)
		}
		if got := change(test.weak, test.strict) + change(test.weak, test.weak); got != "" {
			t.Errorf("%s: got %q for a value that is not weaker", test.key, got)
		}
	}
}
