#!/usr/bin/env bash
# The usual commands of CMake in a bare Debian 12, whose default compiler is too old.
source "$(dirname "$0")/clone.sh"

PLAIN+=("CMAKE_BUILD_PARALLEL_LEVEL=$(nproc)")
in_clone() { inside env --chdir /source "$@"; }

timed "scripts/deps" in_clone scripts/deps || exit
timed "cmake -B build" in_clone cmake -B build || exit
timed "cmake --build build" in_clone cmake --build build || exit
timed "ctest --test-dir build" "${WITHOUT_NETWORK[@]}" env --chdir /source ctest --test-dir build
grep -E 'tests passed|^\s+[0-9]+ - ' "$SCRATCH/command.log"

succeeds "the test libraries are removed" inside apt-get purge -y libgtest-dev libldns-dev
succeeds "cmake -DBUILD_TESTING=OFF" in_clone cmake --fresh -B build -DBUILD_TESTING=OFF
timed "cmake --build build" in_clone cmake --build build
passed
