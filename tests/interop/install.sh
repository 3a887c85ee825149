# The part of run.sh that installs the clients. Whatever comes from a registry is kept in the user's cache directory
# and linked into $work.
. "$root/tests/install.sh"

install_go() { (cd "$here/go" && GOGC=400 go build -o "$work/interop" .); }
install_checks() { (cd "$here/go" && GOGC=400 go vet ./... && GOGC=400 go test ./...); }
install_server() { (cd "$root" && go run -exec cp ./cmd/chronik-server "$work/chronik-server"); }

# install_system gets what the package manager of Debian and its kin has: kcat, and the runtimes and tools by
# which the other clients come. Only what is missing, all at once, since apt works for one at a time.
install_system() {
  local missing=()
  has() { command -v "$1" >/dev/null; }
  any_of kcat suites && ! has kcat && missing+=(kcat)
  any_of confluent kafkapython logins transactions shares suites groups exactly-once schemas && ! python3 -c 'import ensurepip, venv' && missing+=(python3 python3-venv)
  any_of java tools dump logins transactions shares streams restore tiered groups exactly-once && ! has javac && missing+=(default-jdk-headless)
  any_of java tools dump logins transactions shares streams restore tiered groups exactly-once && ! has mvn && missing+=(maven)
  any_of kafkajs logins groups suites schemas && ! has node && missing+=(nodejs)
  any_of kafkajs logins groups suites schemas && ! has npm && missing+=(npm)
  apt_install "${missing[@]}"
}

# link NAME INSTALLER [INPUT...] makes $work/NAME a link to the cached directory that INSTALLER fills.
link() {
  local dir
  dir=$(cached "interop-$1" "${@:2}") && ln -s "$dir" "$work/$1"
}

fill_venv() {
  python3 -m venv "$1" && "$1/bin/pip" install -q --disable-pip-version-check -r "$here/python/requirements.txt" kafkatop==1.16
}
install_python() { link venv fill_venv "$here/python/requirements.txt" <(python3 -VV; command -v python3); }

fill_linters() {
  python3 -m venv "$1" &&
    "$1/bin/pip" install -q --disable-pip-version-check -c "$here/schemas/requirements.txt" confluent-kafka mypy ruff
}
install_linters() { link linters fill_linters "$here/schemas/requirements.txt" <(python3 -VV; command -v python3); }
lint_python() { # lint_python FILE... needs install_linters
  "$work/linters/bin/ruff" check --quiet --no-cache --line-length 120 "$@" &&
    "$work/linters/bin/mypy" --strict --no-error-summary --cache-dir "$work/linters/mypy-cache" "$@"
}

# The suites know kafka-python as it was before version 3. On a busy machine some members of 3.0.12 stop for good in a
# rebalance, waiting for a task of the client's own event loop, while the broker has answered all of their requests.
# Members of version 2 do not.
fill_older() { "$work/venv/bin/pip" install -q --disable-pip-version-check --no-deps --target "$1" kafka-python==2.3.3; }
install_older() { link older fill_older; }

# The class path has only jars, because the JVM archives no classes from a directory; see tool in checks.sh.
fill_java() {
  local jars
  mvn -q -B -f "$here/java/pom.xml" -Dstyle.color=never -Dinterop.build="$1" compile \
    dependency:build-classpath -Dmdep.outputFile="$1/repository-path" || return
  IFS=: read -ra jars <<<"$(cat "$1/repository-path")"
  jar --create --file "$1/interop.jar" -C "$1/classes" . && cp "${jars[@]}" "$1" || return
  { printf '%s/interop.jar' "$1"; printf ':%s' "${jars[@]/#*\//$1/}"; } >"$1/classpath"
  # The producer of the benchmarks is linted here, where Kafka's jars are.
  javac -Xlint:all,-path,-processing -proc:none -Werror -cp "$(cat "$1/classpath")" -d "$1/lint" "$here/../bench/kafka/Flood.java"
}
install_java() {
  link java fill_java "$here/java/pom.xml" "$here"/java/src/main/java/interop/*.java "$here/../bench/kafka/Flood.java" <(java -version 2>&1)
}

fill_kafkajs() {
  cp "$here"/kafkajs/*.mjs "$here"/kafkajs/package*.json "$here/kafkajs/.npmrc" "$1" && (cd "$1" && npm ci --no-audit --no-fund)
}
install_kafkajs() { link kafkajs fill_kafkajs "$here"/kafkajs/*.mjs "$here"/kafkajs/package*.json; }

fill_serializers() {
  cp "$here"/schemas/{package*.json,.npmrc} "$1" && (cd "$1" && npm ci --ignore-scripts) && python3 -m venv "$1/venv" &&
    "$1/venv/bin/pip" install -q --disable-pip-version-check -r "$here/schemas/requirements.txt"
}
install_schemas() { # Node.js looks for packages beside a script, so the scripts are copied.
  link serializers fill_serializers "$here"/schemas/{package*.json,requirements.txt} <(python3 -VV; command -v python3) &&
    cp -r "$here/schemas" "$work" && ln -s "$work"/serializers/{node_modules,venv} "$work/schemas" &&
    (cd "$here/go" && GOGC=400 go build -o "$work/schemas/franz" ./schemas)
}

# install_programs makes what tests/process/txn runs: programs that take their arguments and know nothing of paths.
install_programs() {
  mkdir -p "$work/programs"
  program() {
    printf '#!/usr/bin/env bash\nexec%s "$@"\n' "$(printf ' %q' "${@:2}")" >"$work/programs/$1"
    chmod +x "$work/programs/$1"
  }
  local java=("${jvm[@]}" -Xmx256m -cp "$(java_path)")
  program chain-java "${java[@]}" interop.Chain
  program count-words "${java[@]}" interop.WordCount
  program count-in-group "${java[@]}" interop.StreamsGroup
  program chain-librdkafka "$work/venv/bin/python" "$here/python/chain.py"
}

install() { # install NAME: a failure counts as one failed check
  if ! "install_$1" >"$work/logs/install-$1.log" 2>&1; then
    printf 'FAIL install %s\n' "$1"
    tail -5 "$work/logs/install-$1.log"
    echo "0 passed, 1 failed" >"$work/results/install-$1"
  fi
  touch "$work/installed/$1"
}

# installed NAME... waits until these are installed, while other lanes go on. After half an hour it gives up, and
# the checks that need them fail.
installed() {
  local name deadline=$((SECONDS + 1800))
  for name in "$@"; do
    until [ -e "$work/installed/$name" ] || [ "$SECONDS" -ge "$deadline" ]; do sleep 0.2; done
  done
}

# install_all returns when the nodes and the clients in Go can start; the rest goes on, two at a time, since
# downloads and compilers take turns on the cores.
install_all() {
  install system # gets what the others install with
  (any_of java tools dump logins transactions shares streams restore tiered groups exactly-once && install java
   touch "$work/installed/java"
   install checks) &
  beside+=($!)
  (any_of confluent kafkapython logins transactions shares suites groups exactly-once && install python
   touch "$work/installed/python"
   any_of kafkajs logins groups && install kafkajs
   touch "$work/installed/kafkajs"
   any_of suites groups && install older
   touch "$work/installed/older"
   wanted exactly-once && installed java && install programs
   touch "$work/installed/programs"
   wanted schemas && install schemas) &
  beside+=($!)
  install go # needed by everything else here
  [ -n "${BOOTSTRAP:-}" ] || [ "$clients" = exactly-once ] || install server
}
