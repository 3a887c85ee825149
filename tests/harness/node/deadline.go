package node

import "time"

// Deadline is how long a test with real processes waits for anything before it reports a hang. It is far more
// than any step takes on a slow and busy machine, because it must never decide whether the product is fast
// enough.
const Deadline = 3 * time.Minute
