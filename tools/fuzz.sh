#!/usr/bin/env bash
# Run fuzz targets of a build, JOBS at a time: tools/fuzz.sh BUILD RUNS [TARGET…]   (BUILD configured with -Dfuzz=true)
# A target starts from tests/fuzz/corpus/<target>/ where that exists and never writes into it. A
# finding stays in BUILD/fuzz-findings/.
set -u -o pipefail
build=$1
runs=$2
shift 2
findings=$build/fuzz-findings
input_s=20

targets=()
for name in "${@:-fuzz_*}"; do
    mapfile -t found < <(find "$build/tests/fuzz" -type f -name "$name" -perm -u+x ! -path '*.p/*' 2>/dev/null | sort)
    if [ "${#found[@]}" -eq 0 ]; then
        echo "fuzz: $build/tests/fuzz holds no target $name; was it configured with -Dfuzz=true?" >&2
        exit 1
    fi
    targets+=("${found[@]}")
done
mkdir -p "$findings"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Prints the functions that the source of target $1 calls, but that no input has reached according to log $2. Without
# a valid seed, a target may never get past its decoder to the checks. Only the seeds count, since what a short run
# reaches beyond them is luck.
unreached() {
    comm -12 <(find "$1.p" -name '*fuzz_*.o' -exec nm -uj {} + | sort -u) \
        <(awk '/^UNCOVERED_FUNC/ {print $6}' "$2" | sort -u) |
        grep -vxFf <(awk -v name="$(basename "$1")" '$1 == name' tests/fuzz/set_up.txt | tr ' ' '\n') | xargs
}

# libFuzzer's timeout is in wall time, and at the lowest priority a target may wait that long for a core. Succeeds if
# log $2 of target $1 ends with the timeout of an input that, by itself, needs less CPU time.
was_starved() {
    input=$(sed -n 's/.*Test unit written to \(.*-timeout-[0-9a-f]*\)$/\1/p' "$2")
    [ -n "$input" ] && (ulimit -t "$input_s" && "$1" "$input") >>"$2" 2>&1
}

# Leaves only generated seeds in the folder to which target $1 adds its inputs.
reset_corpus() {
    rm -rf "${scratch:?}/$1"
    mkdir "$scratch/$1"
    case $1 in
        fuzz_consensus_guard | fuzz_consensus_message | fuzz_consensus_set)
            "$build/tests/consensus/golden_vectors" --seeds "$scratch/$1" ;;
    esac
}

run_target() {
    name=$(basename "$1")
    folders=("$scratch/$name")
    [ -d "tests/fuzz/corpus/$name" ] && folders+=("tests/fuzz/corpus/$name")
    log=$build/$name.log
    export ASAN_OPTIONS=abort_on_error=1:detect_leaks=1:quarantine_size_mb=16
    export UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1
    command=("$1" -rss_limit_mb=2048 -timeout="$input_s" -entropic=0 -artifact_prefix="$findings/$name-"
        -seed=$((SRANDOM % 0x7fffffff + 1)) "${folders[@]}")
    # Every attempt has the same seed, since a target that keeps state may hang only after certain other inputs.
    for attempt in 1 2 3; do
        reset_corpus "$name"
        "${command[@]}" -runs=0 -print_coverage=1 >"$log" 2>&1 &&
            "${command[@]}" -runs="$runs" -print_final_stats=1 >>"$log" 2>&1
        status=$?
        if [ "$attempt" -eq 3 ] || ! was_starved "$1" "$log"; then
            break
        fi
        mv "$log" "$findings/$name-attempt-$attempt.log"
        printf 'note %-28s timed out on an input that passes alone, and runs again; see %s\n' "$name" "$findings"
    done
    executions=$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")
    missed=$(unreached "$1" "$log")
    if [ "$status" -ne 0 ] || [ -z "$executions" ]; then
        printf 'FAIL %-28s exit %s, log %s, input in %s\n' "$name" "$status" "$log" "$findings"
        grep -m5 -E 'ERROR|SUMMARY|runtime error|assertion' "$log"
    elif ! grep -q '^COVERED_FUNC.* LLVMFuzzerTestOneInput ' "$log"; then
        printf 'FAIL %-28s its log %s names no functions; install llvm-symbolizer\n' "$name" "$log"
    elif [ -n "$missed" ]; then
        printf 'FAIL %-28s no seed reaches %s; add one to tests/fuzz/corpus/%s\n' "$name" "$missed" "$name"
    else
        printf 'ok   %-28s %12s executions in %s s\n' "$name" "$executions" "$SECONDS"
    fi
}
export -f run_target reset_corpus unreached was_starved
export input_s build runs findings scratch

printf '%s\0' "${targets[@]}" | xargs -0 -n 1 -P "${JOBS:-1}" bash -c "run_target \"\$0\"" | tee "$scratch/results"
passed=$(grep -c '^ok ' "$scratch/results")
failed=$((${#targets[@]} - passed))
echo "$passed passed, $failed failed, 0 skipped"
[ "$failed" -eq 0 ]
