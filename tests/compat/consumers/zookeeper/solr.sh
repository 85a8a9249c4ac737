#!/usr/bin/env bash
# Two Solr nodes on three servers, one of whose leaders is killed meanwhile.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

start_cluster
start_program solr SolrCheck.java operate -Dsolr.log.dir="$SCRATCH"
await_stage election
replace_leader
end_stage election
program_passes "Solr"
conclude
