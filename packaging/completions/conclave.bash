# Completion of conclave for bash. Put it into /usr/share/bash-completion/completions/conclave, or
# source it from ~/.bashrc. The program itself lists its commands, flags and the cluster's names.

_conclave() {  # program, the text that a completion replaces
  local line=${COMP_LINE:0:COMP_POINT} words=() part space found
  # bash also splits at "=" and ":". Parts with no space between them are one word.
  for part in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
    space=${line%%[![:space:]]*}
    line=${line:${#space}}
    if [[ $space || ${#words[@]} == 0 ]]; then words+=(''); fi
    words[-1]+=${line:0:${#part}}
    line=${line:${#part}}
  done
  words=("${words[@]//[\"\']/}")
  words=("${words[@]/#\~\//$HOME/}")
  COMPREPLY=()
  if ! found=$("${words[0]}" __complete "${words[@]:1}" 2>/dev/null </dev/null); then
    compopt -o default
  elif [[ $found ]]; then
    mapfile -t COMPREPLY <<<"$found"
    COMPREPLY=("${COMPREPLY[@]#"${words[-1]%"$2"}"}")
    if [[ $found == *= ]]; then compopt -o nospace; fi
  fi
}

complete -F _conclave conclave
# Called through a link of this name it takes Consul's place.
complete -F _conclave consul
