function __kr_complete
    set --local before (commandline --current-process --tokenize --cut-at-cursor)
    set --local all (commandline --current-process --tokenize)
    set --erase all[1..(count $before)]
    set --local rest (string escape -- $all)
    KR_COMPLETE=fish KR_COMPLETE_REST="$rest" kr -- $before (commandline --current-token)
end
complete --keep-order --exclusive --command kr --arguments "(__kr_complete)"
