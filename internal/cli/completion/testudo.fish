# Completion of testudo for fish. To use it: testudo completion fish | source
function __testudo_complete
    set -l words (commandline -opc)
    set -l program (string replace -r '^~' -- $HOME $words[1])
    set -e words[1]
    set -l current (commandline -ct)
    set -l flag (string match -r -- '^--[^=]*=' "$current")
    set -l value (string replace -r -- '^--[^=]*=' '' "$current")
    set -l lines ($program complete -- $words "$current" 2>/dev/null)
    switch "$lines[1]"
        case :files
            set lines (__fish_complete_path "$value")
        case :directories
            set lines (__fish_complete_directories "$value")
    end
    string join \n -- "$flag"$lines
end
complete -c testudo -f -a '(__testudo_complete)'
