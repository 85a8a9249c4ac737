# shellcheck shell=bash
# Functions that the scripts share, to build and test with visible progress and within the machine's
# limits. The caller's directory is the root of the repository.

PROGRESS_INTERVAL_S=10
COMPILER_MIB=1500
TESTS_MIB_PER_CORE=1500

# Ninja turns Ctrl-C into an ordinary failure, which a script would report or continue after.
trap 'echo >&2; exit 130' INT

# Prints how many jobs of this size fit the cores and the free memory, also those of a container.
parallel_jobs() {  # MiB
  if [[ -n ${CONCLAVE_JOBS-} ]]; then
    if [[ ! $CONCLAVE_JOBS =~ ^[1-9][0-9]*$ ]]; then
      echo "CONCLAVE_JOBS must be a positive number, not '$CONCLAVE_JOBS'" >&2
      return 2
    fi
    echo "$CONCLAVE_JOBS"
    return
  fi
  local group limits=(/proc/meminfo) file
  group=$(sed -n 's/^0:://p' /proc/self/cgroup)/
  while [[ $group == */* ]]; do
    group=${group%/*}
    for file in /sys/fs/cgroup"$group"/{cpu.max,memory.max,memory/memory.limit_in_bytes}; do
      if [[ -r $file ]]; then limits+=("$file"); fi
    done
  done
  jobs_within "$(nproc)" "$1" "${limits[@]}"
}

jobs_within() {  # cores MiB files-with-limits...
  awk -v jobs="$1" -v mib="$2" '
    function at_most(limit) { if (limit < jobs) jobs = int(limit) }
    $1 == "MemAvailable:" { at_most($2 / 1024 / mib) }
    $1 ~ /^[0-9]+$/ { at_most(FILENAME ~ /cpu.max$/ ? $1 / $2 + 0.5 : $1 / 1048576 / mib) }
    END { print (jobs < 1 ? 1 : jobs) }' "${@:3}"
}

minutes_since() { printf '%d:%02d' $(((SECONDS - $1) / 60)) $(((SECONDS - $1) % 60)); }

# Reads a command's output, and shows the elapsed time with ninja's count of steps: in one line of a
# terminal, or in a new line of a file every ten seconds. It is silent for the first three seconds.
show_progress() {  # activity
  local line steps='' start=$SECONDS due=$((SECONDS + 3)) format='%s\n' every=$PROGRESS_INTERVAL_S
  if [[ -t 2 ]]; then format='\r%s\033[K' every=1; fi
  while read -r -t 1 line || [[ $? -gt 128 ]]; do
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\] && $line != *Re-* ]]; then
      steps=", step ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]}"
    fi
    if ((SECONDS >= due)); then
      # shellcheck disable=SC2059
      printf "$format" "  $(minutes_since "$start") $1$steps" >&2
      due=$((SECONDS + every))
    fi
  done
  if [[ -t 2 ]]; then printf '\r\033[K' >&2; fi
}

# Appends the command's output to the log. It needs `set -o pipefail`.
with_progress() {  # activity log command...
  "${@:3}" 2>&1 | tee -a "$2" | show_progress "$1"
}

require_writable() {  # folder
  if mkdir -p "$1" 2>/dev/null && [[ -w $1 ]]; then return; fi
  echo "$0: cannot write to $1. If root built it: sudo chown -R $(id -un) ${PWD@Q}" >&2
  return 1
}

# Ninja runs CMake again when its files change, but does not read the presets.
configure() {  # preset log
  local applied=build/$1/applied-presets.json
  if [[ -f build/$1/build.ninja ]] && cmp -s CMakePresets.json "$applied"; then return; fi
  with_progress configuring "$2" cmake --preset "$1" && cp CMakePresets.json "$applied"
}

# Builds the targets of a preset. Without targets, it only brings the configuration up to date.
build() {  # preset [targets...]
  local folder=build/$1 log=build/$1.log targets=("${@:2}") jobs
  jobs=$(parallel_jobs "$COMPILER_MIB") || return
  require_writable "$folder" || return
  # shellcheck disable=SC2094  # The folder is opened only to lock it.
  {
    if ! flock --nonblock 9; then
      with_progress "waiting for another build in $folder" /dev/null flock 9
    fi
    : >"$log"
    if configure "$1" "$log"; then
      NINJA_STATUS='[%f/%t] ' with_progress "building with -j$jobs" "$log" \
        ninja -C "$folder" -j "$jobs" "${targets[@]:-build.ninja}" && return
    fi
  } 9<"$folder"
  tail -n 40 "$log" >&2
  echo "$0: the build failed; the full output is in $log." >&2
  return 1
}

# Builds what the selected tests need.
build_tests() {  # preset [arguments of ctest...]
  local targets
  build "$1" || return
  mapfile -t targets < <(ctest --preset "$@" --show-only=json-v1 |
    grep -oP '"target:\K[^"]+' | sort -u)
  build "$1" "${targets[@]}"
}

build_and_test() {  # preset [arguments of ctest...]
  local slots
  build_tests "$@" || return
  slots=$(tests/support/runner/speed.py "$(parallel_jobs "$TESTS_MIB_PER_CORE")") || return
  echo "Running tests with -j$slots; a test takes one slot for each tenth of a core."
  ctest --no-tests=error --no-label-summary -j "$slots" --preset "$@"
}

# Starts the command in the background, with only the CPU and disk time that nothing else wants. Its
# output and its result are dropped. It runs until stop_idle_work, or until the script ends.
start_idle_work() {  # command...
  set -m  # For a process group of its own.
  {
    local self=$BASHPID
    chrt --idle --pid 0 "$self" && ionice --class idle --pid "$self" && "$@"
  } </dev/null &>/dev/null &
  idle_group=$!
  set +m
  trap stop_idle_work EXIT
}

stop_idle_work() {
  trap - EXIT
  { kill -- -"$idle_group" && wait "$idle_group"; } 2>/dev/null || true
}

# A run of steps: begin_steps, then `step` for each, then end_steps. A step is a command that runs
# under `set -e`. If it fails, the run goes on.
begin_steps() {  # folder of the logs
  step_logs=$1 step_names=() step_results=() failed_steps=0
  mkdir -p "$step_logs"
}

step() {  # name command...
  local log=$step_logs/$1.log start=$SECONDS result=passed
  printf '\n==== %s %s\n' "$(minutes_since 0)" "$1"
  set +e  # Inside a condition, bash would ignore the step's `set -e`.
  (set -e; "${@:2}") 2>&1 | tee "$log"
  if [[ ${PIPESTATUS[0]} -ne 0 ]]; then
    result="FAILED, see $log"
    failed_steps=$((failed_steps + 1))
  fi
  set -e
  step_names+=("$1")
  step_results+=("$(printf '%-21s %7s  %s' "$1" "$(minutes_since "$start")" "$result")")
}

# Prints each step's time and result, and then ctest's summaries again. Fails if a step has.
end_steps() {
  local name
  printf '\n==== %s summary\n' "$(minutes_since 0)"
  printf '%s\n' "${step_results[@]}"
  for name in "${step_names[@]}"; do
    awk -v name="$name" '
      /^==== .* summary$/ { exit }
      /^[0-9]+% tests passed/ && !named++ { print "\n" name ":" }
      /^[0-9]+% tests passed|^The following tests|^\t *[0-9]+ - / && named' "$step_logs/$name.log"
  done
  [[ $failed_steps -eq 0 ]]
}
