package session

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/pelletier/go-toml/v2"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Profile is how one cluster is reached.
type Profile struct {
	Server       servers `toml:"server,omitempty" json:"server,omitempty"`
	AdminURL     string  `toml:"admin_url,omitempty" json:"admin_url,omitempty"`
	User         string  `toml:"user,omitempty" json:"user,omitempty"`
	Password     string  `toml:"password,omitempty" json:"-"`
	PasswordFile string  `toml:"password_file,omitempty" json:"password_file,omitempty"`
	Mechanism    string  `toml:"mechanism,omitempty" json:"mechanism,omitempty"`
	TLS          bool    `toml:"tls,omitempty" json:"tls,omitempty"`
	CA           string  `toml:"ca,omitempty" json:"ca,omitempty"`
	Cert         string  `toml:"cert,omitempty" json:"cert,omitempty"`
	Key          string  `toml:"key,omitempty" json:"key,omitempty"`

	CommandConfig string `toml:"command_config,omitempty" json:"command_config,omitempty"`

	RegistryFlags
}

// Check reports what would keep a command from using the profile, without connecting.
func (p Profile) Check() error {
	s := Session{flags: new(Flags), target: &target{Profile: p}}
	t := s.target
	if err := t.inheritCommandConfig(); err != nil {
		return err
	}
	if len(t.Server) == 0 && t.AdminURL == "" && t.RegistryURL == "" {
		return ops.Misuse("a profile needs --server, --admin-url, --registry-url, " +
			"or bootstrap.servers in --command-config")
	}
	_, _, loginErr := s.mechanism()
	_, err := t.httpsConfig("")
	if err == nil && t.AdminURL != "" {
		_, err = s.nodeAt(t.AdminURL, false)
	}
	if err == nil && t.PasswordFile != "" {
		err = s.findPassword()
	}
	return cmp.Or(slices.Clone(t.Server).complete(), loginErr, err, p.checkInProfile())
}

// servers are addresses of nodes. In a file a single one may stand without brackets.
type servers []string

// UnmarshalText implements encoding.TextUnmarshaler. Commas part addresses as on the command line.
func (s *servers) UnmarshalText(text []byte) error {
	*s = strings.Split(string(text), ",")
	return nil
}

// Profiles is the file of profiles.
type Profiles struct {
	Path string `toml:"-"`
	Text string `toml:"-"` // It is the content in UTF-8.

	Use     string             `toml:"use"`
	Profile map[string]Profile `toml:"profile"`
}

// maxFileBytes bounds what ReadSmall reads, so that a wrong path to something large is noticed at once.
const maxFileBytes = 1 << 20

// ProfilesPath returns the path of the file of profiles, and reports whether CHRONIK_PROFILES names it.
func ProfilesPath(environ []string) (path string, named bool) {
	path = config.Variable(environ, "CHRONIK_PROFILES")
	folder := cmp.Or(config.Variable(environ, "XDG_CONFIG_HOME"),
		filepath.Join(config.Variable(environ, "HOME"), ".config"))
	return config.FilePath(cmp.Or(path, filepath.Join(folder, "chronik", "profiles.toml")), environ), path != ""
}

// ReadProfiles reads the file of profiles. There are none if the default file is missing, or if its
// directory is closed to the user, as the HOME of a service may be.
func ReadProfiles(environ []string) (*Profiles, error) {
	path, named := ProfilesPath(environ)
	_, err := os.Stat(path)
	if !named && (os.IsNotExist(err) || os.IsPermission(err) || errors.Is(err, syscall.ENOTDIR)) {
		return &Profiles{Path: path}, nil
	}
	text, err := readText(path)
	if err != nil {
		return nil, ops.Misuse("profiles: %v", err)
	}
	return ParseProfiles(path, string(text))
}

// ParseProfiles decodes the content of the file at path.
func ParseProfiles(path, text string) (*Profiles, error) {
	found := &Profiles{Path: path, Text: text}
	decoder := toml.NewDecoder(strings.NewReader(text))
	if err := decoder.DisallowUnknownFields().Decode(found); err != nil {
		return nil, ops.Misuse("%s", tomlProblem(path, err))
	}
	return found, nil
}

// ResolvePaths resolves the relative paths of a profile against the directory of its file.
func (p *Profile) ResolvePaths(folder string, environ []string) {
	for _, file := range append(p.files(), &p.PasswordFile, &p.CA, &p.Cert, &p.Key, &p.CommandConfig) {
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
			"mechanism, tls, ca, cert, key, admin_url, command_config, registry_url, registry_user, "+
			"registry_password_file, registry_token_file, registry_ca, registry_cert and registry_key",
			path, line, strings.Join(one.Key(), "."))
	}
	if wrong, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := wrong.Position()
		reason := strings.TrimPrefix(wrong.Error(), "toml: ")
		if strings.HasPrefix(reason, "cannot ") { // The library would name Go's types.
			reason = "the value is of the wrong kind: tls is true or false, and the others are text in quotes"
		}
		return fmt.Sprintf("%s:%d: %s", path, line, reason)
	}
	return fmt.Sprintf("%s: %v", path, err)
}

// Find returns the name of a profile as the file spells it.
func (p *Profiles) Find(name string) (string, error) {
	if _, there := p.Profile[name]; there {
		return name, nil
	}
	names := slices.Sorted(maps.Keys(p.Profile))
	for _, known := range names {
		if strings.EqualFold(known, strings.TrimSpace(name)) {
			return known, nil
		}
	}
	if len(names) == 0 {
		return "", ops.Misuse("there is no profile %q: %s has none", name, p.Path)
	}
	return "", ops.Misuse("there is no profile %q in %s; it has %s", name, p.Path, strings.Join(names, ", "))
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

// readText is ReadSmall for a file that textfile.Decode takes.
func readText(path string) ([]byte, error) {
	text, err := ReadSmall(path)
	if err != nil {
		return nil, err
	}
	if text, err = textfile.Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}
