package kittest

import "time"

// Deadline is how long a test waits in real time for something that must happen. It only turns a hang into a
// failure, so no machine is slow enough to reach it. A test that asserts how long something takes runs in
// virtual time and states its own bound.
const Deadline = 2 * time.Minute
