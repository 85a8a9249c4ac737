#!/usr/bin/env bash
# Three Kafka brokers on three servers; then the same while one leader after another is killed.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

start_cluster
start_program kafka KafkaCheck.java operate -Dchroot=/calm
program_passes "Kafka"

start_program kafka KafkaCheck.java operate -Dchroot=/elections
expect "the first broker has connected" 200 180 \
  api 'zookeeper/node?path=/elections' -o /dev/null -w '%{http_code}'
kills=0
while program_runs; do
  replace_leader
  kills=$((kills + 1))
  sleep 5
done
program_passes "Kafka while $kills leaders were killed"
conclude
