#compdef chronik-server chronik
# Completes the commands of Chronik. To have it in each shell, put this into ~/.zshrc, below compinit:
#   source <(chronik-server completion zsh)
_chronik() {
    local -a found
    found=("${(@f)$("${(Q)words[1]}" completion zsh -- "${(@Q)words[1,CURRENT]}" 2>/dev/null </dev/null)}")
    if [[ ${found[1]} == ':file' ]]; then
        _files
    elif [[ -n ${found[1]} ]]; then
        _describe 'chronik' found
    fi
}
compdef _chronik chronik-server chronik
