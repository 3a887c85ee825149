package search

// Query describes one step of a search. It is sent between nodes as JSON.
type Query struct {
	Topic  string `json:"topic"`
	Parts  []Part `json:"parts"`  // The offset ranges that remain to be searched.
	Newest bool   `json:"newest"` // Search backwards from the ends of the ranges.
	Filter Filter `json:"filter"`
	Most   int    `json:"most"` // The maximum number of records to return.
	Cut    int    `json:"cut"`  // Keys, values and headers are truncated to this many bytes.

	// Since leaves out the records with an older timestamp, in Unix milliseconds, unless it is 0.
	Since int64 `json:"since,omitempty"`

	// Registry names the schema registry with which to decode keys and values. A node decodes nothing if
	// Registry is empty, or if its own console uses another registry.
	Registry string `json:"registry,omitempty"`
	// Uncommitted includes the records of open and aborted transactions.
	Uncommitted bool `json:"uncommitted,omitempty"`
}

// Part is the offset range [From, Until) of one partition.
type Part struct {
	Partition int32 `json:"partition"`
	From      int64 `json:"from"`
	Until     int64 `json:"until"`
	Hits      []Hit `json:"hits,omitempty"`    // in a response, in the order of the search
	Problem   int16 `json:"problem,omitempty"` // in a response: Kafka's code if the range could not be read

	width   int64 // of the next window, when the newest come first
	drained bool  // there is nothing more at the moment
}

// Found is the reply to a Query. If Err is nil, Parts has the query's ranges, reduced to what remains to be
// searched, with their hits.
type Found struct {
	Parts []Part `json:"parts"`
	Bytes int64  `json:"bytes"`          // The size of the fetched batches.
	Wait  int64  `json:"wait,omitempty"` // The throttle time of the user's quota, in milliseconds.
	Err   error  `json:"-"`

	// Decodes confirms that the node has used Query.Registry. Older versions ignore that field.
	Decodes bool `json:"decodes,omitempty"`
	// Uncommitted confirms Query.Uncommitted in the same way.
	Uncommitted bool `json:"uncommitted,omitempty"`
	// Undecoded is the first record that might have matched if it could have been decoded, or nil.
	Undecoded *Undecoded `json:"undecoded,omitempty"`
}

// Undecoded is a record whose key or value names a schema, but could not be decoded.
type Undecoded struct {
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Problem   string `json:"problem"`
}

// IsReply implements kit.Reply: a browser may have gone.
func (Found) IsReply() {}

// Hit is a record that matches the filter.
type Hit struct {
	Partition int32    `json:"partition"`
	Offset    int64    `json:"offset"`
	Time      int64    `json:"time"` // milliseconds since 1970
	Key       Bytes    `json:"key"`
	Value     Bytes    `json:"value"`
	Headers   []Header `json:"headers,omitempty"`
	Short     bool     `json:"short,omitempty"` // there are more headers
}

// Header is one header of a record.
type Header struct {
	Key   string `json:"key"`
	Value Bytes  `json:"value"`
}

// Bytes is a key or a value that may have been truncated. Data is nil for null.
type Bytes struct {
	Data []byte `json:"data"`
	Size int    `json:"size"` // of the whole

	// Decoded is set if the node decodes, and Data has a schema but is truncated or needs a record header.
	Decoded *Decoded `json:"decoded,omitempty"`
}

// Decoded is a key or a value as JSON, or the reason why it could not be decoded.
type Decoded struct {
	JSON    []byte `json:"json,omitempty"` // It is truncated to Query.Cut.
	Size    int    `json:"size,omitempty"` // The length of the whole JSON text.
	Problem string `json:"problem,omitempty"`
	Warning string `json:"warning,omitempty"` // Why the JSON may not be what the producer meant.
}

// Whole reports whether Data is complete.
func (b Bytes) Whole() bool { return len(b.Data) == b.Size }

// stepped says that the step is over.
type stepped struct{ found Found }

// IsReply implements kit.Reply: the actor may have been stopped meanwhile.
func (stepped) IsReply() {}
