# Settings that all scripts of this directory share. Source this file.

# deadline is how many seconds a step may take before it counts as hung. It is no bound on speed.
deadline=180

# jvm starts a short-lived Java program with little CPU: with the quick compiler only, and without threads for garbage.
jvm=(java -Xshare:auto -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)
