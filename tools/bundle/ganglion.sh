#!/bin/sh
# Runs what this folder holds, with the Node that it brings. Needs nothing from PATH.
here=${0%/*}
node=$here/bin/node
export LD_LIBRARY_PATH="${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$here/lib"
export GANGLION_KERNELS="${GANGLION_KERNELS-$here/kernels}"
case ${1-} in
  kits)
    shift
    GANGLION_KITS="$*" exec "$node" --test --test-reporter=tap "$here/tools/bundle/kits.mjs"
    ;;
  bench)
    shift
    exec "$node" "$here/tools/bench/dist/main.js" "$@"
    ;;
  results)
    shift
    exec "$node" "$here/tools/bundle/results.mjs" "$@"
    ;;
  quickstart)
    shift
    exec "$node" "$here/examples/quickstart/dist/main.js" "$@"
    ;;
  *)
    exec "$node" "$here/packages/app/dist/cli/bin.js" "$@"
    ;;
esac
