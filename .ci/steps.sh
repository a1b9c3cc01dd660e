# shellcheck shell=bash
# Runs the steps of .ci/run and .ci/release. A step NAME is a function step_NAME, which ends at its
# first failing command.

scratch=$(mktemp -d)

clean_up() {
	local job
	for job in $(jobs -p -r); do
		kill -- "-$job" 2>/dev/null || true
	done
	chmod -R u+w "$scratch"
	rm -rf "$scratch"
}
trap clean_up EXIT
trap 'exit 130' INT # or else Ctrl-C would end only the current step

# select_steps NAME... sets the array "selected" to the names, or else to the array "steps".
select_steps() {
	local name
	for name; do
		if ! declare -F -- "step_$name" >/dev/null; then
			echo "There is no step \"$name\". Usage: $0 [STEP...], with any of: ${steps[*]}" >&2
			exit 2
		fi
	done
	selected=("${@:-${steps[@]}}")
}

is_selected() { [[ " ${selected[*]} " = *" $1 "* ]]; }

# lacks TEXT notes that the step couldn't check something. With TESTUDO_CI_STRICT, that fails the run.
lacks() { echo "$*" >>"$scratch/lacks"; }

# go_on COMMAND... runs a command whose failure fails the step, but doesn't end it.
go_on() { "$@" || touch "$scratch/failed"; }

# start_background FUNCTION runs a function at the lowest priority, and discards its output.
start_background() {
	set -m # a process group of its own, which clean_up can end
	(
		flock 3
		renice -n 19 -p "$BASHPID"
		"$1"
	) 3>"$scratch/background" </dev/null >/dev/null 2>&1 &
	set +m
}

await_background() { flock "$scratch/background" true; }

# run_step NAME sets "result" to the step's result.
run_step() {
	rm -f "$scratch/failed" "$scratch/lacks"
	set +e # not "||" or "if", which would turn -e off inside the step too
	(
		set -e
		"step_$1"
	)
	local code=$?
	set -e
	if [ $code != 0 ] || [ -e "$scratch/failed" ]; then
		result=FAILED
	elif [ -e "$scratch/lacks" ]; then
		result="INCOMPLETE: $(paste -s -d ' ' "$scratch/lacks")"
	else
		result=passed
	fi
}

summary_line() { printf '%-12s %3d:%02d  %s\n' "$1" $(($2 / 60)) $(($2 % 60)) "$3"; }

# show_failures repeats the names and reasons of the first failed tests.
show_failures() {
	find "$results" -name '*.failures' -exec cat {} + | awk 'NR == 1 { print "\n== failed tests" } NR <= 60'
}

# run_steps runs all selected steps, lists their results and times, and fails if one has failed.
run_steps() {
	local name began result verdict=passed
	for name in "${selected[@]}"; do
		printf '\n== %s\n' "$name"
		began=$SECONDS
		run_step "$name"
		summary_line "$name" $((SECONDS - began)) "$result" | tee -a "$scratch/summary"
		if [ "$result" != passed ] && [ "$verdict" != FAILED ]; then
			verdict=${result%%:*}
		fi
	done

	printf '\n== summary\n'
	cat "$scratch/summary"
	summary_line 'in all' "$SECONDS" "$verdict"
	show_failures
	case $verdict in
	FAILED) return 1 ;;
	INCOMPLETE) [ -z "${TESTUDO_CI_STRICT:-}" ] ;;
	esac
}

# go_test LIST ARG... is "go test ARG...". It adds a line for each test to the file $results/LIST.
results=${TESTUDO_RESULTS:-$scratch}/results-$$
mkdir -p "$results"
go_test() {
	.ci/go test -json "${@:2}" | .ci/go run ./internal/testkit/testreport record "$results/$1"
}
