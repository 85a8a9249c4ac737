#!/usr/bin/env bash
# Curator's recipes on three servers; then its locks and caches while leaders are killed.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

start_cluster
start_program curator CuratorCheck.java recipes
program_passes "the recipes"

start_program curator CuratorCheck.java elections
await_stage elections
for _ in 1 2 3; do
  sleep 3
  replace_leader
done
end_stage elections
program_passes "the recipes during three elections"
conclude
