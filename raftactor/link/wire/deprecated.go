package wire

// Founder is an alias of InitialVoter.
//
// Deprecated: Use InitialVoter.
type Founder = InitialVoter

// Piece is an alias of Chunk.
//
// Deprecated: Use Chunk.
const Piece = Chunk
