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

	// Where is a jq condition that the value of a record must satisfy in addition to Filter, unless it is empty.
	Where string `json:"where,omitempty"`
	// Columns is a list of jq expressions, separated by commas, whose results each Hit has as Cells.
	Columns string `json:"columns,omitempty"`
}

// Part is the offset range [From, Until) of one partition.
type Part struct {
	Partition int32 `json:"partition"`
	From      int64 `json:"from"`
	Until     int64 `json:"until"`
	Hits      []Hit `json:"hits,omitempty"`    // The matches in a response, in search order.
	Problem   int16 `json:"problem,omitempty"` // Kafka's error code if reading the range failed.

	// Unevaluated counts, in a response, the records for which Query.Where has failed. It covers exactly the
	// offsets by which the range has shrunk, so the counts of all steps add up.
	Unevaluated int64 `json:"unevaluated,omitempty"`

	width   int64 // The number of offsets in the next backward scan.
	drained bool  // This step can fetch no more records.
}

// Found is the reply to a Query. If Err is nil, Parts has the query's ranges, reduced to what remains to be
// searched, with their hits.
type Found struct {
	Parts []Part `json:"parts"`
	Bytes int64  `json:"bytes"`          // The size of the fetched batches.
	Wait  int64  `json:"wait,omitempty"` // The throttle time of the user's quota, in milliseconds.
	Err   error  `json:"-"`

	// Decodes confirms that the node has used Query.Registry.
	Decodes bool `json:"decodes,omitempty"`
	// Uncommitted confirms Query.Uncommitted in the same way.
	Uncommitted bool `json:"uncommitted,omitempty"`
	// Undecoded is the first record that might have matched if it could have been decoded, or nil.
	Undecoded *Undecoded `json:"undecoded,omitempty"`

	// Evaluates confirms Query.Where and Query.Columns. Release 0.5.0 checks it, and Uncommitted.
	Evaluates bool `json:"evaluates,omitempty"`
	// Unevaluated is the first record for which Query.Where has failed, or nil.
	Unevaluated *Undecoded `json:"unevaluated,omitempty"`
}

// Undecoded is a record whose key or value names a schema, but could not be decoded. In
// Found.Unevaluated it is a record that could not be evaluated.
type Undecoded struct {
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Problem   string `json:"problem"`
}

// IsReply implements kit.Reply: the caller may have gone.
func (Found) IsReply() {}

// Hit is a record that matches the filter.
type Hit struct {
	Partition int32    `json:"partition"`
	Offset    int64    `json:"offset"`
	Time      int64    `json:"time"` // In Unix milliseconds.
	Key       Bytes    `json:"key"`
	Value     Bytes    `json:"value"`
	Headers   []Header `json:"headers,omitempty"`
	Short     bool     `json:"short,omitempty"` // Some headers were omitted.
	Cells     []Cell   `json:"cells,omitempty"` // The results of Query.Columns.

	// Unevaluated is what Part.Unevaluated was when the search reached this record.
	Unevaluated int64 `json:"unevaluated,omitempty"`
}

// Cell is the result of a column: a string without its quotes, other JSON, or the reason why there is none.
type Cell struct {
	Text    Bytes  `json:"text"`
	Problem string `json:"problem,omitempty"`
}

// Header is one header of a record.
type Header struct {
	Key   string `json:"key"`
	Value Bytes  `json:"value"`
}

// Bytes is a key or a value that may have been truncated. Data is nil for null.
type Bytes struct {
	Data []byte `json:"data"`
	Size int    `json:"size"` // The length before truncation.
	// Omitted says that the record is too large for the memory of the node. Size is then that of the record.
	Omitted bool `json:"omitted,omitempty"`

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

// stepped carries the result of a search step to the actor.
type stepped struct{ found Found }

// IsReply implements kit.Reply: the actor may have been stopped meanwhile.
func (stepped) IsReply() {}
