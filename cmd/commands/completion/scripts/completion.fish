# Completes the commands of Chronik. To have it in each shell:
#   chronik-server completion fish > ~/.config/fish/completions/chronik-server.fish
function __chronik_words
    set -l before (commandline -opc)
    set -l found ($before[1] completion fish -- $before (commandline -ct) 2>/dev/null </dev/null)
    if test "$found[1]" = ':file'
        __fish_complete_path (commandline -ct)
    else if set -q found[1]
        printf '%s\n' $found
    end
end
complete -c chronik-server -f -a '(__chronik_words)'
complete -c chronik -f -a '(__chronik_words)'
