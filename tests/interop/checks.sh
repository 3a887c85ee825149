# What the scripts with the official tools share: they set bootstrap and classpath, and have a folder $work.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
passed=0 failed=0

# tool CLASS ARGUMENTS... runs one of Kafka's tools. Most of its CPU time goes into loading classes, so its first
# successful run leaves a class data archive beside the jars, which later runs map into memory.
tool() {
  local archive=${classpath%%:*}.$1.jsa
  local new=$archive.$BASHPID sharing=-XX:SharedArchiveFile=$archive
  [ -e "$archive" ] || sharing=-XX:ArchiveClassesAtExit=$new
  timeout "$deadline" "${jvm[@]}" "$sharing" -Xlog:disable -cp "$classpath" "org.apache.kafka.tools.$@" || {
    local status=$?
    rm -f "$new"
    return "$status"
  }
  [ ! -e "$new" ] || mv -f "$new" "$archive"
}
topics() { tool TopicCommand --bootstrap-server "$bootstrap" "$@"; }
configs() { tool ConfigCommand --bootstrap-server "$bootstrap" "$@"; }

expect() { # expect NAME PATTERN COMMAND...: the output has a line that matches
  local name=$1 pattern=$2
  shift 2
  "$@" >"$work/out" 2>&1
  if grep -qE -- "$pattern" "$work/out"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    printf 'FAIL tools: %s: want %s, got\n' "$name" "$pattern"
    head -5 "$work/out"
  fi
}
