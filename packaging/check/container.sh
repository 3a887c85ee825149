# shellcheck shell=bash
# For the trials: does what a container engine does with the image, where none runs.

# unpack DIST FOLDER: the files of the image, and what it says about its user, environment, command and health check.
unpack() {
  local layers
  layers=$(mktemp -d)
  tar --extract --file "$(echo "$1"/*-image-*[64].tar)" --directory "$layers"
  chmod 0755 "$2" # the user of the image looks into it
  mkdir --parents "$2/proc"
  jq --raw-output '.[0].Layers[]' "$layers/manifest.json" | while read -r layer; do
    tar --extract --gzip --same-owner --file "$layers/$layer" --directory "$2"
  done
  echo 127.0.0.1 localhost >"$2/etc/hosts" # which an engine adds
  config=$layers/$(jq --raw-output '.[0].Config' "$layers/manifest.json")
  mapfile -t environment < <(jq --raw-output '.config.Env[]' "$config")
  mapfile -t command < <(jq --raw-output '.config | (.Entrypoint + .Cmd)[]' "$config")
  mapfile -t health < <(jq --raw-output '.config.Healthcheck.Test[1:][]' "$config") # without the word CMD
  user=$(jq --raw-output .config.User "$config")
  [ "${user%%:*}" != 0 ]
}

# in_image FOLDER [NAME=VALUE...]: sets the array "inside", which begins a command in the image as its user.
in_image() {
  inside=(env --ignore-environment "${environment[@]}" "${@:2}" "$(command -v chroot)" --userspec="$user" --groups="" "$1")
}

# until_well COMMAND...: repeats a health check until it succeeds, as an engine does.
until_well() {
  local said
  for _ in {1..100}; do
    if output=$("$@" 2>&1); then return; fi
    sleep 0.2
  done
  echo "$output"
  return 1
}
