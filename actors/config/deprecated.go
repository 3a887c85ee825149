package config

// Doors returns all Kafka listeners.
//
// Deprecated: Use Config.KafkaListeners.
func (c *Config) Doors() []Listener { return c.KafkaListeners() }

// Closed reports whether every client must authenticate.
//
// Deprecated: Use Listener.RequiresAuth.
func (l *Listener) Closed() bool { return l.RequiresAuth() }
