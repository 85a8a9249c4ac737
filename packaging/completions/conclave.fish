# Completion of conclave for fish. Put it into /usr/share/fish/vendor_completions.d, once as
# conclave.fish. The program itself lists its commands, flags and the cluster's names.

function __conclave_complete # what may follow the words on the command line
    set -l words (commandline -opc)
    set -l word (commandline -ct)
    $words[1] __complete $words[2..] "$word" 2>/dev/null </dev/null
    or __fish_complete_path $word
end

for program in conclave consul
    complete -c $program -f -a '(__conclave_complete)'
end
