_clap_complete_kr() {
    local words=("${COMP_WORDS[@]:0:COMP_CWORD}" "$2") line=${COMP_LINE-}
    mapfile -t COMPREPLY < <(KR_COMPLETE=bash KR_COMPLETE_LINE="${line:0:${COMP_POINT-0}}" kr -- "${words[@]}")
    if [[ ${COMPREPLY[0]-} =~ [=/:]$ ]]; then
        compopt -o nospace 2> /dev/null
    fi
    return 0
}
complete -o bashdefault -o nosort -F _clap_complete_kr kr 2> /dev/null ||
    complete -o bashdefault -F _clap_complete_kr kr
