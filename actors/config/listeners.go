package config

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
)

const listenersKey = "listeners"

// DefaultListener is the name of the listener of bind.kafka.
const DefaultListener = "kafka"

// adminListener is the name of the HTTP listener in metrics.
const adminListener = "admin"

// maxListeners bounds the list; a longer one is a mistake.
const maxListeners = 100

// Listener is an entry of [[listeners]]: a Kafka listener with a unique Name, a Bind address, and its own
// TLS and SASL settings. Config.Complete normalizes the addresses to HOST:PORT.
type Listener struct {
	Name      string      `toml:"name" help:"unique name of the listener, the same on all nodes: letters, digits, dots, underscores and hyphens, and not admin"`
	Bind      string      `toml:"bind" help:"address to listen on: HOST:PORT, or :PORT for all addresses"`
	Advertise string      `toml:"advertise" default:"the host of bind; for all addresses the host of the own [[peers]] entry, else localhost" help:"address that is advertised to the clients of this listener (advertised.listeners): HOST or HOST:PORT; the port defaults to that of bind"`
	TLS       ListenerTLS `toml:"tls"`
	SASL      []string    `toml:"sasl" help:"SASL mechanisms, with one of which every client has to log in: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI; empty: no SASL (sasl.enabled.mechanisms)"`
	Users     string      `toml:"users" is:"secret" help:"users who can log in without being stored in the cluster, like those of a JAAS file: a line of CSV whose fields are NAME:PASSWORD; a stored user of the same name takes precedence"`
}

// ListenerTLS enables TLS on a Kafka listener, with the certificate in Cert: a PEM file, or a JKS or
// PKCS #12 key store. The zero value means plain TCP.
type ListenerTLS struct {
	Cert    string `toml:"cert" help:"PEM file or key store with the certificate of the listener and its intermediates; empty: plain TCP"`
	Key     string `toml:"key" help:"PEM file with the private key of tls.cert, unless that file contains it"`
	Clients string `toml:"clients" default:"none" help:"none, requested or required: whether clients need a certificate (ssl.client.auth)"`
	CA      string `toml:"ca" help:"PEM file or trust store with the CAs that sign client certificates"`
	CRL     string `toml:"crl" help:"PEM or DER file with the revocation lists of the CAs in tls.ca"`
	Names   string `toml:"names" help:"rules that map a client certificate to a principal; empty: its full distinguished name (ssl.principal.mapping.rules)"`

	MinVersion string `toml:"min_version" default:"1.2" help:"lowest TLS version of the listener: 1.2 or 1.3 (ssl.enabled.protocols)"`

	Password    string `toml:"password" is:"secret" help:"password of the key store in tls.cert, or of an encrypted key"`
	KeyPassword string `toml:"key_password" is:"secret" help:"password of the key in a JKS store, if it is not tls.password"`
	CAPassword  string `toml:"ca_password" is:"secret" help:"password of the trust store in tls.ca"`
}

// The values of ListenerTLS.Clients and AdminTLS.Clients, as in Kafka's ssl.client.auth: a client
// certificate is not asked for, optional, or mandatory.
const (
	NoCertificates       = "none"
	CertificatesWelcome  = "requested"
	CertificatesRequired = "required"
)

// The values of ListenerTLS.MinVersion and AdminTLS.MinVersion. An empty value means TLS12.
const (
	TLS12 = "1.2"
	TLS13 = "1.3"
)

// The SASL mechanisms that Listener.SASL can list.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
	GSSAPI      = "GSSAPI"
)

var mechanisms = []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer, GSSAPI}

// Encrypted reports whether the listener uses TLS.
func (l *Listener) Encrypted() bool { return l.TLS.Cert != "" }

// Protocol returns the listener's Kafka security protocol: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
func (l *Listener) Protocol() string {
	switch {
	case l.Encrypted() && len(l.SASL) > 0:
		return "SASL_SSL"
	case l.Encrypted():
		return "SSL"
	case len(l.SASL) > 0:
		return "SASL_PLAINTEXT"
	}
	return "PLAINTEXT"
}

// RequiresAuth reports whether every client must authenticate, by SASL or with a client certificate.
func (l *Listener) RequiresAuth() bool {
	return len(l.SASL) > 0 || l.TLS.Clients == CertificatesRequired
}

// KafkaListeners returns all Kafka listeners: the listener of bind.kafka unless it is Off, followed by the
// entries of [[listeners]].
func (c *Config) KafkaListeners() []Listener {
	if c.Bind.Kafka == Off {
		return c.Listeners
	}
	first := Listener{Name: DefaultListener, Bind: c.Bind.Kafka, Advertise: c.Advertise.Kafka}
	return append([]Listener{first}, c.Listeners...)
}

// completeListeners fills in and validates [[listeners]]. If there are any, bind.kafka defaults to off, so
// that a secured node does not also open an unauthenticated port by accident.
func (c *Config) completeListeners(found *problems) (notes []string) {
	if len(c.Listeners) == 0 {
		return nil
	}
	if len(c.Listeners) > maxListeners {
		found.add("", listenersKey,
			fmt.Sprintf("%d are listed; at most %d can be", len(c.Listeners), maxListeners))
		return nil
	}
	c.Bind.Kafka = cmp.Or(c.Bind.Kafka, Off)
	c.Listeners = slices.Clone(c.Listeners) // the caller's stay as they are
	names, addresses := map[string]bool{}, map[string]string{}
	if c.Bind.Kafka != Off {
		names[DefaultListener] = true
		if first, err := c.kafkaBind(); err == nil {
			addresses[first] = "bind.kafka"
		}
	} else if given := c.Advertise.Kafka; given != "" && given != c.Listeners[0].Advertise {
		notes = append(notes, "advertise.kafka has no effect without bind.kafka: set advertise in [[listeners]]")
	}
	for i := range c.Listeners {
		l := &c.Listeners[i]
		wrong := func(key, reason string) { found.add("", listenersKey+"."+key, reason) }
		if !validHost(l.Name) || strings.Contains(l.Name, ":") { // an IPv6 address
			wrong("name", fmt.Sprintf("entry %d: %q is no name: give one of letters, digits, . _ and -", i+1, l.Name))
			continue
		}
		if l.Name == adminListener {
			wrong("name", "admin is the name of the HTTP listener")
		}
		if names[l.Name] {
			wrong("name", fmt.Sprintf("%q is the name of two listeners", l.Name))
		}
		names[l.Name] = true
		inEntry := func(key, reason string) { wrong(key, l.Name+": "+reason) }
		notes = append(notes, l.completeAddresses(c.ownKafka(), inEntry)...)
		if owner := addresses[l.Bind]; owner != "" && portOf(l.Bind, "0") != "0" {
			inEntry("bind", l.Bind+" is the address of "+owner+" too")
		}
		addresses[l.Bind] = l.Name
		l.completeTLS(inEntry)
		notes = append(notes, l.completeSASL(c.acceptsAccessTokens(), inEntry)...)
		l.checkUsers(&c.Access, inEntry)
	}
	return notes
}

// completeAddresses takes the host to advertise from the own entry of [[peers]] if nothing else names one.
func (l *Listener) completeAddresses(own string, wrong func(key, reason string)) (notes []string) {
	if strings.TrimSpace(l.Bind) == "" {
		wrong("bind", "is missing; give the HOST:PORT to listen on")
		return nil
	}
	bound, err := hostPort(l.Bind, allAddresses, "")
	if err != nil || strings.HasSuffix(bound, ":") {
		wrong("bind", fmt.Sprintf("%q is not HOST:PORT", l.Bind))
		return nil
	}
	l.Bind = bound
	host, port, _ := net.SplitHostPort(bound) // hostPort just made it
	if known, _, err := net.SplitHostPort(own); err == nil && wildcard(host) {
		host = known
	}
	if wildcard(host) && strings.TrimSpace(l.Advertise) == "" {
		notes = append(notes, fmt.Sprintf("clients of listener %s are told localhost; set its advertise "+
			"for clients on other machines", l.Name))
	}
	advertised, err := hostPort(l.Advertise, reachable(host), port)
	if err != nil {
		wrong("advertise", err.Error())
		return notes
	}
	if host, _, _ := net.SplitHostPort(advertised); wildcard(host) {
		wrong("advertise", host+" is an address to listen on; clients need one they can connect to")
	}
	l.Advertise = advertised
	return notes
}

func (l *Listener) completeTLS(wrong func(key, reason string)) {
	t := &l.TLS
	if *t == (ListenerTLS{}) {
		return
	}
	if t.Clients = strings.ToLower(t.Clients); t.Clients == "" {
		t.Clients = NoCertificates
	}
	common := AdminTLS{Cert: t.Cert, CA: t.CA, CRL: t.CRL, Clients: t.Clients, MinVersion: t.MinVersion}
	checkTLS(&common, func(key, reason string) { wrong("tls."+key, reason) })
	if t.Clients == NoCertificates && t.CA != "" {
		wrong("tls.ca", "signs the certificates of clients, and clients need none here: set clients")
	}
	if t.Clients == NoCertificates && t.Names != "" {
		wrong("tls.names", "names the owners of certificates, and clients need none here: set clients")
	}
}

// checkTLS checks what the listeners for clients and the one for HTTP have in common.
func checkTLS(t *AdminTLS, wrong func(key, reason string)) {
	if t.MinVersion != "" && t.MinVersion != TLS12 && t.MinVersion != TLS13 {
		wrong("min_version", fmt.Sprintf("%q is neither 1.2 nor 1.3", t.MinVersion))
	}
	switch t.Clients {
	case NoCertificates:
		if t.CRL != "" {
			wrong("crl", "revokes the certificates of clients, and clients need none here: set clients")
		}
	case CertificatesWelcome, CertificatesRequired:
		if t.CA == "" {
			wrong("ca", "is missing; it has the authorities that sign the certificates of clients")
		}
	default:
		wrong("clients", fmt.Sprintf("%q is not one of none, requested, required", t.Clients))
	}
	if t.Cert == "" {
		wrong("cert", "is missing; it is the file with the certificate of this listener")
	}
}

func (l *Listener) completeSASL(hasIssuer bool, wrong func(key, reason string)) (notes []string) {
	given := l.SASL
	l.SASL = nil
	for _, mechanism := range given {
		mechanism = strings.ToUpper(mechanism)
		if !slices.Contains(mechanisms, mechanism) {
			wrong("sasl", fmt.Sprintf("%q is not one of %s", mechanism, strings.Join(mechanisms, ", ")))
		} else if !slices.Contains(l.SASL, mechanism) {
			l.SASL = append(l.SASL, mechanism)
		}
	}
	if slices.Contains(l.SASL, OAuthBearer) && !hasIssuer {
		wrong("sasl", "OAUTHBEARER needs to know whose tokens count: set issuer and audience in [oauth]")
	}
	for _, secret := range []string{Plain, OAuthBearer} {
		if !l.Encrypted() && slices.Contains(l.SASL, secret) {
			notes = append(notes, fmt.Sprintf("listener %s has %s without tls: whoever listens on the way can log in "+
				"with what he hears", l.Name, secret))
		}
	}
	return notes
}
