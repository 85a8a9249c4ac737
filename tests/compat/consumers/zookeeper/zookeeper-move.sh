#!/usr/bin/env bash
# A real ensemble's tree and sessions move to Conclave while clients write, and back to a new
# ensemble and to a standalone server.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

tests=$HERE/../../..
PYTHONPATH=$tests/support:$tests/e2e/zookeeper /usr/bin/python3 -B \
  "$tests/e2e/zookeeper/data/move_real_ensemble.py" "$PACKAGES/zookeeper/*"
same "the trees are equal after each move" 0 $?
