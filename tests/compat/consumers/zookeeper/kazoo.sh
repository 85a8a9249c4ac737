#!/usr/bin/env bash
# The tests in kazoo's own wheel, on three servers. Left out are those that stop, reconfigure or
# secure servers, and those that never talk to one.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

modules=(client connection barrier cache counter election lease lock partitioner party queue
  watchers)
left_out="TestClientConstructor or TestSessionCallbacks or TestSSLClient or TestReconfig"
left_out+=" or TestReadOnlyMode or test_update_host_list or test_request_queuing_session"

start_cluster
env -C "$SCRATCH" "${CLEAN[@]}" CI=1 ZOOKEEPER_VERSION=3.9.7 "ZK_ENDPOINT=$ENDPOINT" \
  "PYTHONPATH=$HERE" "$PACKAGES/python/bin/python" -B -m pytest -q --tb=short -p kazoo_elsewhere \
  -p no:cacheprovider --noconftest --timeout 120 --disable-warnings --show-capture=no \
  --pyargs "${modules[@]/#/kazoo.tests.test_}" -k "not ($left_out)"
same "kazoo's tests" 0 $?
conclude
