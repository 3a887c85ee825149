package convert

import (
	"cmp"
	"maps"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
)

func (c *conversion) convertTLS(e endpoint, listener table) {
	files := c.keyStore(e)
	clients := c.file.Get(e.prefix() + "ssl.client.auth")
	if e.security == "ssl" { // With SASL, only the prefixed property counts (KIP-684).
		_, clients = c.lookup(e, "ssl.client.auth")
	}
	if clients = strings.ToLower(clients); clients != "" && clients != config.NoCertificates {
		maps.Copy(files, c.trustStore(e))
		files["clients"] = clients
		_, files["names"] = c.lookup(e, "ssl.principal.mapping.rules")
	}
	_, protocols := c.lookup(e, "ssl.enabled.protocols")
	if protocols = strings.ToLower(protocols); protocols != "" && !strings.Contains(protocols, "tlsv1.2") &&
		strings.Contains(protocols, "tlsv1.3") {
		files["min_version"] = config.TLS13
	}
	for key, value := range files {
		listener["tls."+key] = value
	}
}

// keyStore returns the keys of a table of TLS settings for a listener's key store. Some values may be empty.
func (c *conversion) keyStore(e endpoint) map[string]string {
	path, needsPasswords := c.storeFile(e, "keystore")
	files := map[string]string{"cert": path, "key": c.env.keyFile(path)}
	if needsPasswords {
		files["key_password"] = c.storePassword(e, "key")
		if _, kind := c.lookup(e, "ssl.keystore.type"); !strings.EqualFold(kind, "PEM") {
			files["password"] = c.storePassword(e, "keystore")
		}
	}
	return files
}

// trustStore is keyStore for the trust store.
func (c *conversion) trustStore(e endpoint) map[string]string {
	path, needsPassword := c.storeFile(e, "truststore")
	files := map[string]string{"ca": path}
	if needsPassword {
		files["ca_password"] = c.storePassword(e, "truststore")
	}
	return files
}

// storeFile returns the file for a listener's "keystore" or "truststore". The result of converting a file has
// no secrets, so it names a PEM file in place of a store. If a file has yet to be made, a task says how, and
// no node starts until then.
func (c *conversion) storeFile(e endpoint, store string) (path string, needsPasswords bool) {
	property, path := c.lookup(e, "ssl."+store+".location")
	_, kind := c.lookup(e, "ssl."+store+".type")
	_, keyPassword := c.lookup(e, "ssl.key.password")
	for _, rest := range []string{"password", "key", "certificate.chain", "certificates"} {
		name, _ := c.lookup(e, "ssl."+store+"."+rest) // The tasks below cover these properties.
		property = cmp.Or(property, name)
	}
	property = cmp.Or(property, "ssl."+store+".location")
	isPEM, hasFile := strings.EqualFold(kind, "PEM"), path != ""
	path = cmp.Or(path, "/etc/chronik/"+e.name+"-"+store)
	if c.env != nil && !c.env.exists(path+".pem") {
		path = c.mountedFile(path)
	}
	switch {
	case hasFile && isPEM && (keyPassword == "" || store == "truststore"):
		return path, store == "keystore" && c.env.hasKeyCredentials()
	case c.env != nil && c.env.exists(path+".pem"):
		c.env.warn(property, "%s.pem is read in its place", path)
	case !hasFile:
		c.task(property, "Save the %s of %s as %s.pem, unencrypted.", store, e.name, path)
	case c.env != nil && c.env.exists(path):
		return path, true
	case c.env != nil:
		c.task(property, "The %s of %s, %s, is missing or may not be read. Mount it there.", store, e.name, path)
	case isPEM:
		c.task(property, "Save the certificates and the decrypted key (openssl pkey) as %s.pem.", path)
	case store == "truststore":
		c.task(property, "Save the output of keytool -list -rfc -keystore STORE as %s.pem.", path)
	default:
		c.task(property, "Save the output of openssl pkcs12 -nodes -in STORE as %s.pem, with mode 0600. "+
			"Convert a JKS store first, with keytool -importkeystore -deststoretype PKCS12.", path)
	}
	return path + ".pem", false
}

// hasKeyCredentials reports whether a file has the password of the key. It is false if e is nil.
func (e *environment) hasKeyCredentials() bool {
	const property = "ssl.key.credentials"
	return e != nil && e.values[property] != "" && e.exists(secretsDir+e.values[property])
}

// storePassword returns the password of a listener's "keystore", "truststore" or "key". Apache's and
// Confluent's images replace the common one by the content of a file of credentials, but only if the name of
// an advertised listener ends in SSL.
func (c *conversion) storePassword(e endpoint, owner string) string {
	common, credentials := "ssl."+owner+".password", "ssl."+owner+".credentials"
	property, password := c.lookup(e, common)
	name := c.file.Get(credentials)
	isReplaced := property == common && strings.Contains(c.env.values["advertised.listeners"], "SSL://")
	if name == "" || password != "" && !isReplaced {
		return password
	}
	text, err := c.env.read(secretsDir + name)
	if err != nil && password == "" {
		// The error is left out, because people put the password itself in place of the name of its file.
		c.task(credentials, "It names no readable file in %s.", secretsDir)
	}
	return cmp.Or(text, password)
}
