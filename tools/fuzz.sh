#!/usr/bin/env bash
# Run fuzz targets of a build, JOBS at a time: tools/fuzz.sh BUILD RUNS [TARGET…]   (BUILD configured with -Dfuzz=true)
# A target starts from tests/fuzz/corpus/<target>/ where that exists and never writes into it. A
# finding stays in BUILD/fuzz-findings/.
set -u -o pipefail
build=$1
runs=$2
shift 2
findings=$build/fuzz-findings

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

run_target() {
    name=$(basename "$1")
    mkdir -p "$scratch/$name"
    folders=("$scratch/$name")
    [ -d "tests/fuzz/corpus/$name" ] && folders+=("tests/fuzz/corpus/$name")
    log=$build/$name.log
    ASAN_OPTIONS=abort_on_error=1:detect_leaks=1:quarantine_size_mb=16 UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1 \
        "$1" -runs="$runs" -rss_limit_mb=2048 -timeout=20 -entropic=0 -print_final_stats=1 \
        -artifact_prefix="$findings/$name-" "${folders[@]}" >"$log" 2>&1
    status=$?
    executions=$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")
    if [ "$status" -eq 0 ] && [ -n "$executions" ]; then
        printf 'ok   %-28s %12s executions in %s s\n' "$name" "$executions" "$SECONDS"
    else
        printf 'FAIL %-28s exit %s, log %s, input in %s\n' "$name" "$status" "$log" "$findings"
        grep -m5 -E 'ERROR|SUMMARY|runtime error|assertion' "$log"
    fi
}
export -f run_target
export build runs findings scratch

printf '%s\0' "${targets[@]}" | xargs -0 -n 1 -P "${JOBS:-1}" bash -c "run_target \"\$0\"" | tee "$scratch/results"
passed=$(grep -c '^ok ' "$scratch/results")
failed=$((${#targets[@]} - passed))
echo "$passed passed, $failed failed, 0 skipped"
[ "$failed" -eq 0 ]
