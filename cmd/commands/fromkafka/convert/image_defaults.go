package convert

import (
	"cmp"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

const (
	secretsDir       = "/etc/kafka/secrets/"
	bitnamiConfigDir = "/opt/bitnami/kafka/config/"
	apacheConfigDir  = "/opt/kafka/config/"
	apacheMountDir   = "/mnt/shared/config/"
)

var (
	// bitnamiOwn matches the variables of Bitnami's image that are no properties of Kafka, and so lack CFG.
	bitnamiOwn     = lazy.Regexp(`^(client\.|tls\.|opts$)`)
	advertisedHost = lazy.Regexp(`://[^,]*:`)
)

// applyImageDefaults fills in the properties that the start scripts of the images derive.
func (c *conversion) applyImageDefaults() {
	for _, path := range []string{apacheMountDir + "server.properties", c.bitnamiFile("server.properties")} {
		if c.env.exists(path) {
			c.task("", "Kafka would read %s. Convert it with config from-kafka, and remove it.", path)
		}
	}
	bound := advertisedHost().ReplaceAllString(c.file.Get("advertised.listeners"), "://0.0.0.0:")
	c.imply("listeners", bound, "advertised.listeners")
	for _, store := range []string{"ssl.keystore", "ssl.truststore"} {
		if name := c.env.values[store+".filename"]; name != "" {
			c.imply(store+".location", secretsDir+name, store+".filename")
		}
	}
	if !c.env.bitnami {
		return
	}
	c.imply("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.enabled.mechanisms")
	// Files for the other images often have a stray KAFKA_CFG_ variable. Their clients need no certificates.
	// A store that was converted to PEM has worked with these defaults in earlier releases, and keeps them.
	store := c.env.values["ssl.keystore.filename"]
	if store == "" || strings.HasSuffix(store, ".pem") || c.env.exists(secretsDir+store+".pem") ||
		c.env.exists(c.bitnamiFile("certs")) || c.env.values["tls.client.auth"] != "" {
		c.applyBitnamiTLS()
	}
}

func (c *conversion) applyBitnamiTLS() {
	c.imply("ssl.client.auth", cmp.Or(c.env.values["tls.client.auth"], "required"), "tls.client.auth")
	for _, owner := range []string{"key", "keystore", "truststore"} {
		c.imply("ssl."+owner+".password", c.env.values["certificate.password"], "certificate.password")
	}
	c.imply("ssl.truststore.location", c.env.values["tls.truststore.file"], "tls.truststore.file")
	kind := strings.ToLower(cmp.Or(c.env.values["tls.type"], "jks"))
	for _, store := range []string{"keystore", "truststore"} {
		c.imply("ssl."+store+".type", kind, "tls.type")
		c.imply("ssl."+store+".location", c.bitnamiFile("certs/kafka."+store+"."+kind), "tls.type")
	}
}

// imply gives a property the value that follows from another one, unless it has its own.
func (c *conversion) imply(property, value, cause string) {
	if c.file.Get(cause); value != "" && c.env.values[property] == "" {
		c.env.values[property], c.env.variables[property] = value, c.env.variable(cause)
		c.env.implied = append(c.env.implied, property)
	}
}

// bitnamiFile returns the path of a configuration file, which can be mounted in two places.
func (c *conversion) bitnamiFile(name string) string {
	if path := cmp.Or(c.file.Get("mounted.conf.dir"), "/bitnami/kafka/config") + "/" + name; c.env.exists(path) {
		return path
	}
	return bitnamiConfigDir + name
}

// mountedFile returns where a file is that an image would have copied to path before Kafka reads it.
func (c *conversion) mountedFile(path string) string {
	if c.env.exists(path) {
		return path
	}
	if name, found := strings.CutPrefix(path, bitnamiConfigDir); found {
		return c.bitnamiFile(name)
	}
	if name, found := strings.CutPrefix(path, apacheConfigDir); found && c.env.exists(apacheMountDir+name) {
		return apacheMountDir + name
	}
	return path
}

// keyFile returns the file in which Bitnami's image expects the key of a certificate. It returns "" if the
// key is in the file of the certificate, or if e is nil.
func (e *environment) keyFile(certificate string) string {
	dir, found := strings.CutSuffix(certificate, "/kafka.keystore.pem")
	if key := dir + "/kafka.keystore.key"; found && e != nil && e.exists(key) {
		return key
	}
	return ""
}
