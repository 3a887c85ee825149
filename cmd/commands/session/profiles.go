package session

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/actors/config"
)

// Profile is how one cluster is reached.
type Profile struct {
	Server       servers `toml:"server"`
	AdminURL     string  `toml:"admin_url"`
	User         string  `toml:"user"`
	Password     string  `toml:"password"`
	PasswordFile string  `toml:"password_file"`
	Mechanism    string  `toml:"mechanism"`
	TLS          bool    `toml:"tls"`
	CA           string  `toml:"ca"`
	Cert         string  `toml:"cert"`
	Key          string  `toml:"key"`
}

// servers are addresses of nodes. In a file a single one may stand without brackets.
type servers []string

// UnmarshalText implements encoding.TextUnmarshaler. Commas part addresses as on the command line.
func (s *servers) UnmarshalText(text []byte) error {
	*s = strings.Split(string(text), ",")
	return nil
}

// profiles is the file that has them.
type profiles struct {
	Use     string             `toml:"use"`
	Profile map[string]Profile `toml:"profile"`
}

// maxFileBytes bounds what ReadSmall reads, so that a wrong path to something large is noticed at once.
const maxFileBytes = 1 << 20

// readProfiles returns no profiles if there is no file and none was asked for.
func readProfiles(environ []string) (found profiles, path string, err error) {
	path, asked := config.Variable(environ, "CHRONIK_PROFILES"), true
	if path == "" {
		folder := config.Variable(environ, "XDG_CONFIG_HOME")
		if folder == "" {
			folder = filepath.Join(config.Variable(environ, "HOME"), ".config")
		}
		path, asked = filepath.Join(folder, "chronik", "profiles.toml"), false
	}
	path = config.FilePath(path, environ)
	text, err := readText(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !asked:
		return profiles{}, path, nil
	case err != nil:
		return profiles{}, path, ops.Misuse("profiles: %v", err)
	}
	decoder := toml.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff"))))
	if err := decoder.DisallowUnknownFields().Decode(&found); err != nil {
		return profiles{}, path, ops.Misuse("%s", tomlProblem(path, err))
	}
	for name, one := range found.Profile {
		one.resolvePaths(filepath.Dir(path), environ)
		found.Profile[name] = one
	}
	return found, path, nil
}

// resolvePaths resolves the relative paths of a profile against the directory of its file.
func (p *Profile) resolvePaths(folder string, environ []string) {
	for _, file := range []*string{&p.PasswordFile, &p.CA, &p.Cert, &p.Key} {
		if *file = config.FilePath(*file, environ); *file != "" && !filepath.IsAbs(*file) {
			*file = filepath.Join(folder, *file)
		}
	}
}

func tomlProblem(path string, err error) string {
	if unknown, ok := errors.AsType[*toml.StrictMissingError](err); ok && len(unknown.Errors) > 0 {
		one := unknown.Errors[0]
		line, _ := one.Position()
		return fmt.Sprintf("%s:%d: %s is not known; a profile has server, user, password, password_file, "+
			"mechanism, tls, ca, cert, key and admin_url", path, line, strings.Join(one.Key(), "."))
	}
	if wrong, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := wrong.Position()
		return fmt.Sprintf("%s:%d: %s", path, line, strings.TrimPrefix(wrong.Error(), "toml: "))
	}
	return fmt.Sprintf("%s: %v", path, err)
}

// named returns one profile.
func (p *profiles) named(name, path string) (Profile, error) {
	if one, there := p.Profile[name]; there {
		return one, nil
	}
	for known, one := range p.Profile {
		if strings.EqualFold(known, name) {
			return one, nil
		}
	}
	names := slices.Sorted(maps.Keys(p.Profile))
	if len(names) == 0 {
		return Profile{}, ops.Misuse("there is no profile %q: %s has none", name, path)
	}
	return Profile{}, ops.Misuse("there is no profile %q in %s; it has %s",
		name, path, strings.Join(names, ", "))
}

// ReadSmall reads a file that people write: a configuration, profiles, a password. One that is too large for
// that is refused before it takes memory.
func ReadSmall(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = fmt.Errorf("%s has more than %s; this cannot be the right file", path, show.Bytes(maxFileBytes))
	}
	return text, err
}
