# Completes the commands of Chronik. To have it in each shell, put this into ~/.bashrc:
#   source <(chronik-server completion bash)
_chronik() {
    local found
    COMPREPLY=()
    while IFS= read -r found; do
        if [[ $found == ':file' ]]; then
            compopt -o default 2>/dev/null
            return
        fi
        COMPREPLY+=("$found")
    done < <("$1" completion bash -- "${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
}
complete -F _chronik chronik-server chronik
