package kit

import "github.com/asynkron/protoactor-go/extensions"

// Instrument is for tests. It gives the trees that are embedded in host from now on a SystemConfig.Faults and
// a SystemConfig.Trace, unless they have one of the two already. Either may be nil. Call it before host has
// actors.
func Instrument(host *HostSystem, faults *Faults, trace func(who Address, message any)) {
	host.Extensions.Register(instruments{faults, trace})
}

// instruments is the extension in which a host's actor system keeps the arguments of Instrument.
type instruments struct {
	faults *Faults
	trace  func(who Address, message any)
}

var instrumentsID = extensions.NextExtensionID()

// ExtensionID implements protoactor's Extension.
func (instruments) ExtensionID() extensions.ExtensionID { return instrumentsID }

func (c *SystemConfig) inheritInstruments(host *HostSystem) {
	if found, is := host.Extensions.Get(instrumentsID).(instruments); is && c.Faults == nil && c.Trace == nil {
		c.Faults, c.Trace = found.faults, found.trace
	}
}
