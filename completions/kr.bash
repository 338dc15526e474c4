_clap_complete_kr() {
    local words=("${COMP_WORDS[@]:0:COMP_CWORD}" "$2") line=${COMP_LINE-} candidate
    COMPREPLY=()
    while IFS= read -r candidate; do
        [[ -z $candidate ]] || COMPREPLY+=("$candidate")
    done <<< "$(KR_COMPLETE=bash KR_COMPLETE_LINE="${line:0:${COMP_POINT-0}}" \
        KR_COMPLETE_REST="${line:${COMP_POINT-0}}" kr -- "${words[@]}")"
    if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == *[=/:] ]]; then
        if type compopt > /dev/null 2>&1; then
            compopt -o nospace 2> /dev/null
        else
            COMPREPLY+=("${COMPREPLY[0]} ")
        fi
    fi
    return 0
}
complete -o bashdefault -o nosort -F _clap_complete_kr kr 2> /dev/null ||
    complete -o bashdefault -F _clap_complete_kr kr
