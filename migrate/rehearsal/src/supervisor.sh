# shellcheck shell=sh
# Runs the scripts that standard input names, and prints the exit code of each. It leads the process group of all nodes,
# and kills that group when the input ends, which also happens when kr is killed.
trap 'kill -s KILL 0' EXIT
# The nodes write the real credentials of users into their files.
umask 077
echo "127.0.0.1 localhost $(uname -n)" >>hosts
while read -r script argument; do
  (
    sh "$script" ${argument:+"$argument"} >>steps.log 2>&1 </dev/null
    echo $?
  ) &
done
