package broker

import (
	"fmt"
	"strings"
)

// WithPrincipal sets the principal of Send, Group, Workers and Client at this node. See Options.Principal.
func WithPrincipal(principal string) Option { return func(o *Options) { o.Principal = principal } }

// WithProducer configures the producer that serves Send.
func WithProducer(options ProducerOptions) Option { return func(o *Options) { o.Producer = options } }

// checkClients validates the options of the client actors.
func (o *Options) checkClients() error {
	name, isUser := strings.CutPrefix(o.Principal, "User:")
	if o.Principal != "" && (!isUser || name == "" || name == "*" || name != strings.TrimSpace(name)) {
		return fmt.Errorf("the principal is %q, and needs the form User:NAME", o.Principal)
	}
	return o.Producer.Validate()
}
