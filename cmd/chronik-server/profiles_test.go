package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

func TestProfileCommandsKeepAHandEditedFile(t *testing.T) {
	const text = "# Ours.\r\nuse = 'old' # for now\r\nprofile.inline = {server = 'i'}\r\n\r\n[profile.old]\r\nserver = [\r\n  'a', # first\r\n]\r\n" +
		"password = '''\r\n[profile.new]\r\nhush'''\r\nadmin_url = 'https://ann:hush@a.example'\r\n# The end.\r\n\r\n"
	file, link := configFile(t, "\ufeff"+text), filepath.Join(t.TempDir(), "link.toml")
	if err := errors.Join(os.Symlink(file, link), os.Chmod(file, 0o644)); err != nil {
		t.Fatal(err)
	}
	contains := func(want string) {
		t.Helper()
		got, err := os.ReadFile(file)
		if info, _ := os.Stat(file); err != nil || string(got) != want || info.Mode() != 0o600 {
			t.Errorf("got %q and %v, want %q with mode 0600", got, err, want)
		}
	}
	sh := shell{t: t}.with("CHRONIK_PROFILES="+link, "CHRONIK_PASSWORD=hush")
	for range 2 {
		sh.run(exitOK, "profile add new -s b -u ann")
	}
	sh.run(exitUsage, "profile add NEW -s c", "--replace")
	sh.run(exitOK, "profile add NEW -s c --replace --use")
	contains(strings.Replace(text, "'old'", "'new'", 1) + "[profile.new]\r\nserver = ['c']\r\n")
	expect(t, asFields(sh.run(exitOK, "profile list")), "new yes c", "old - a")
	sh.run(exitOK, "profile list --json", `"default": true`)
	sh.run(exitOK, "completion fish -- chronik-server tree --profile in", "inline")
	sh.with("CHRONIK_SERVER=a").run(exitOK, "profile use OLD", "CHRONIK_SERVER is set")
	sh.run(exitOK, "profile remove new")
	for line, want := range map[string]string{
		"use nope": "it has inline, old", "remove nope": "no profile", "add x": "--server", "add x -s a/b": "HOST:PORT",
		"add x -s a --ca missing.pem": "does not exist", "add x --admin-url https://ann:hush@a": "without a user", "add x] -s a": "letters",
	} {
		sh.run(exitUsage, "profile "+line, want)
	}
	contains(text)
	sh.run(exitOK, "profile remove old", "no default")
	sh.run(exitOK, "profile remove inline")
	contains("# Ours.\r\nuse = '' # for now\r\n\r\n# The end.\r\n\r\n")

	shell{t: t}.with("CHRONIK_PROFILES="+configFile(t, "profile = {a = {server = 'a'}}")).run(exitFailed, "profile remove a", "nothing was changed")
}

func TestConcurrentProfileCommandsLoseNothing(t *testing.T) {
	sh, names := shell{t: t}.with("HOME="+t.TempDir()), []string{"one", "eu.west", "größe", "four"}
	var running sync.WaitGroup
	for _, name := range names {
		running.Go(func() { sh.run(exitOK, "profile add --use -s a "+name) })
	}
	running.Wait()
	sh.run(exitOK, "profile list", names...)
}

func TestAnUnreadableFileOfProfilesIsNotTakenForNone(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("chronik", filepath.Join(dir, "chronik")); err != nil {
		t.Fatal(err)
	}
	shell{t: t}.with("XDG_CONFIG_HOME="+dir).run(exitUsage, "profile list", "profiles.toml")
	shell{t: t}.with("HOME="+os.DevNull).run(exitOK, "profile list", "has no profiles")
}
