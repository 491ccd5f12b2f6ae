# shellcheck shell=bash
# What all checks share. .ci/run starts each in the root of the repository, and sets the variables below.
set -euo pipefail

: "${work:?is an empty folder; start this check with .ci/run}"
: "${quorumlab:?is the program}" "${gotestsum:?is that tool, built for this machine}"
: "${outcomes:?is the folder for .ci/skips}"

tool() { go tool -modfile .ci/tools.mod "$@"; }

fail() {
	echo "$*" >&2
	exit 1
}

skip() { echo "skipped: $*"; }

# has PROGRAM... reports whether all are installed, and otherwise records a skip.
has() {
	local program
	for program; do
		command -v "$program" >/dev/null || { skip "it needs $program" && return 1; }
	done
}

# summarize COMMAND... runs go test -json, and prints the packages and the failures.
summarize() {
	events=$(mktemp --tmpdir="$outcomes" --suffix=.json)
	"$gotestsum" --format "${format:-pkgname}" --format-hide-empty-pkg --hide-summary skipped --jsonfile "$events" --raw-command -- "$@"
}

# retest ARGUMENT... is go test without vet, which takes as long as compiling. With -v it prints all that the tests say.
# It fails if an alternative in the pattern of -run has matched no test, as after a renaming.
retest() {
	local format=pkgname events alternatives alternative
	[[ " $* " != *" -v "* && " $* " != *" -bench "* ]] || format=standard-verbose
	summarize go test -json -vet=off -count=1 "$@"
	while (($# > 0)) && [[ $1 != -run ]]; do shift; done
	[[ ${2:-'^$'} != '^$' ]] || return 0
	IFS='|' read -ra alternatives <<<"$2"
	for alternative in "${alternatives[@]}"; do
		grep -qE "\"Action\":\"run\",.*\"Test\":\"[^\"]*$alternative" "$events" || fail "no test matches $alternative"
	done
}

# packages_with PATTERN [FOLDER...] prints the packages in whose test files the pattern occurs.
# Asking go test instead would link the tests of every package. The examples are modules of their own.
packages_with() {
	local pattern=$1
	shift
	grep -rlE --include='*_test.go' --exclude-dir=testdata --exclude-dir=examples "$pattern" "${@:-.}" | xargs -n 1 dirname | sort -u
}

# expect_torture CODE ARGUMENT... runs torture, which must exit with that code.
expect_torture() {
	local want=$1 status=0
	shift
	rm -rf "$work/torture"
	"$quorumlab" torture --dir "$work/torture" "$@" >"$work/torture.log" 2>&1 || status=$?
	cat "$work/torture.log"
	if ((status != want)); then
		printf 'torture %s: exit code %d, expected %d\n' "$*" "$status" "$want"
		return 1
	fi
}
