package config

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// On is the value of Registry.Bind that enables the schema registry at its default address.
const On = "on"

const defaultRegistryPort = "8081"

// Registry is the table [registry]: the settings of the built-in schema registry. The zero value means off.
type Registry struct {
	Bind          string `toml:"bind" scope:"node" default:"off" flag:"--registry" help:"address of the schema registry: HOST, HOST:PORT, :PORT, on or off; the defaults are the host of the first Kafka listener and port 8081"`
	Compatibility string `toml:"compatibility" scope:"cluster" default:"BACKWARD" stricter:"none" help:"compatibility level that applies until one is set with the API"`
	SchemaBytes   Size   `toml:"schema_bytes" scope:"node" default:"1MiB" zero:"default" help:"maximum size of a new schema, up to 16MiB; 0 takes the default"`
	SchemaDepth   int32  `toml:"schema_depth" scope:"node" default:"100" zero:"default" help:"maximum nesting of brackets and braces in a new schema, up to 1000; 0 takes the default"`
	References    int32  `toml:"references" scope:"node" default:"100" zero:"default" help:"maximum number of direct and indirect references of a new schema, up to 1000; 0 takes the default"`
	Connections   int32  `toml:"connections" scope:"node" default:"1024" range:"1..100000" zero:"default" help:"maximum number of connections to the schema registry; a further one replaces the one that has been idle longest; 0 takes the default"`

	TLS RegistryTLS `toml:"tls"`
}

// RegistryTLS is the table [registry.tls]. It enables HTTPS. The zero value means plain HTTP.
type RegistryTLS struct {
	Cert    string `toml:"cert" scope:"node" is:"path" help:"PEM file or key store with the certificate of the schema registry; empty: plain HTTP"`
	Key     string `toml:"key" scope:"node" is:"path" help:"PEM file with the private key of registry.tls.cert, unless that file contains it"`
	CA      string `toml:"ca" scope:"node" is:"path" help:"PEM file or trust store with the CAs that sign client certificates for the schema registry"`
	CRL     string `toml:"crl" scope:"node" is:"path" help:"PEM or DER file with the revocation lists of the CAs in registry.tls.ca"`
	Clients string `toml:"clients" scope:"cluster" default:"none" help:"none, requested or required: whether clients of the schema registry need a certificate"`
	Names   string `toml:"names" scope:"cluster" help:"rules that map a client certificate to a principal, or DEFAULT for its subject (ssl.principal.mapping.rules)"`

	MinVersion string `toml:"min_version" scope:"node" default:"1.2" help:"lowest TLS version of the schema registry: 1.2 or 1.3"`

	Password    string `toml:"password" scope:"node" is:"secret" help:"password of the key store in registry.tls.cert, or of an encrypted key"`
	KeyPassword string `toml:"key_password" scope:"node" is:"secret" help:"password of the key in a JKS store, if it is not registry.tls.password"`
	CAPassword  string `toml:"ca_password" scope:"node" is:"secret" help:"password of the trust store in registry.tls.ca"`
}

// ExternalRegistry is the table [admin.registry]: a schema registry that the console uses in place of the
// built-in one.
type ExternalRegistry struct {
	URL      string `toml:"url" scope:"node" help:"URL of an external schema registry for the console; empty: the built-in registry, if that is on"`
	User     string `toml:"user" scope:"node" help:"user for HTTP Basic authentication at admin.registry.url"`
	Password string `toml:"password" scope:"node" is:"secret" help:"password of admin.registry.user"`
	CA       string `toml:"ca" scope:"node" is:"path" help:"PEM file with the CA of the certificate of admin.registry.url"`
}

// IsOn reports whether the node runs the schema registry.
func (r *Registry) IsOn() bool { return keyword(r.Bind, Off) != Off }

// completeRegistry leaves Off or a HOST:PORT in Registry.Bind. The default host is that of the first Kafka
// listener, so a broker that serves only its own machine does not expose its registry.
func (c *Config) completeRegistry(found *problems) {
	r := &c.Registry
	switch word := keyword(r.Bind, Off); {
	case word == Off || word == "false":
		r.Bind = Off
		return
	case word == On || word == "true":
		r.Bind = ""
	case strings.Trim(word, "0123456789") == "":
		r.Bind = ":" + word
	}
	host := loopbackHost
	if listeners := c.KafkaListeners(); len(listeners) > 0 {
		host, _, _ = net.SplitHostPort(listeners[0].Bind) // An invalid address is reported for its listener.
	}
	var err error
	if r.Bind, err = hostPort(r.Bind, host, defaultRegistryPort); err != nil {
		found.add("", "registry.bind", err.Error())
	}
}

func (v validator) registry(r *Registry) {
	if level, err := schema.ParseLevel(cmp.Or(r.Compatibility, defaults.Registry.Compatibility)); err != nil {
		v.found.add("", "registry.compatibility", err.Error())
	} else {
		r.Compatibility = string(level)
	}
	v.between("registry.schema_bytes", "size", int64(r.SchemaBytes), 1, int64(schema.MaxLimits.Bytes))
	v.between("registry.schema_depth", "number", int64(r.SchemaDepth), 1, int64(schema.MaxLimits.Depth))
	v.between("registry.references", "number", int64(r.References), 1, int64(schema.MaxLimits.References))
	v.ranges("registry.")
	v.httpTLS("registry.tls.", (*AdminTLS)(&r.TLS))
}

func (v validator) externalRegistry(r ExternalRegistry) {
	const key = "admin.registry.url"
	switch at, err := url.Parse(r.URL); {
	case r == ExternalRegistry{}:
	case r.URL == "":
		v.found.add("", key, "is missing; the other settings of [admin.registry] have no effect without it")
	case err != nil || at.Hostname() == "" || at.Scheme != "http" && at.Scheme != "https":
		v.found.add("", key, "is not a URL that begins with http:// or https://")
	case at.User != nil:
		v.found.add("", key, "contains credentials; use admin.registry.user and admin.registry.password")
	case r.Password != "" && r.User == "":
		v.found.add("", "admin.registry.user", "is missing, although admin.registry.password is set")
	}
}
