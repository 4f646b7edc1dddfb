# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154 # .ci/run and its other part set the shared variables
#
# Part of .ci/run. It reads the arguments, runs the wanted stages in parallel lanes, and prints the summary.
# A new stage must be added to one of the lanes below.

# Two go commands that need the same package at the same time both compile it. So compile comes first, and
# only the early stages run beside it, which need none of its results.
#
# The waiting stages leave processors idle, or depend on their speed. The upgrade waits even more and has a
# network of its own, so it runs beside them. So do the early and the computing stages, at the lowest
# priority; they must not depend on their speed. The solitary stages follow: they need every processor, have
# bounds on time, or check as much as they can in a given time.
readonly early=(format lint scripts race-build)
readonly waiting=(test compat handover crash race full bench packages rehearsal chart alerts s3 procs remedies runbook kerberos terminal windows)
readonly upgrades=(upgrade)
readonly computing=(vet staticcheck sim systems builds mutants search recipes)
readonly solitary=(race-rest fuzz check timed gaps neighbour million vm node browser site interop applications)
readonly stages=(compile "${early[@]}" "${waiting[@]}" "${upgrades[@]}" "${computing[@]}" "${solitary[@]}" skips)

# wants STAGE... succeeds if one of the stages is wanted.
wants() {
	local s
	for s; do
		[[ " ${wanted[*]} " != *" $s "* ]] || return 0
	done
	return 1
}

# run_stages STAGE... runs one after another, until a stage has failed here or in the background.
# A run of all stages goes on, so that its one result names every failure.
run_stages() {
	local s stage_results rc result wall user system TIMEFORMAT='%0R %0U %0S'
	for s; do
		if [ -e "$work/failed" ] && [ -z "$whole" ]; then break; fi
		printf '\n=== %s\n' "$s"
		result="passed in"
		stage_results=$work/results.$s
		echo "passed on $commit" >"$stage_results"
		# The subshell is outside any condition, so that -e applies in it. Without the inner braces, time
		# would run in that subshell, and report nothing after a failure. Without the outer subshell, time
		# would also count the lanes that end meanwhile.
		set +e
		({ time { (set -e && "stage_$s") 2>&3 3>&-; }; } 3>&2 2>"$work/time.$s")
		rc=$?
		set -e
		if [ "$rc" != 0 ]; then
			result="FAILED after"
			echo "$s" >>"$work/failed"
			rm -f "$results/$s"
		else
			mv "$stage_results" "$results/$s"
		fi
		read -r wall user system < <(tail -n 1 "$work/time.$s")
		result+=" $wall s, with $((user + system)) s of processor time"
		echo "=== $s $result"
		printf '%-12s %s\n' "$s" "$result" >>"$work/summary"
	done
}

# run_wanted STAGE... runs those of the stages that are wanted.
run_wanted() {
	local s
	for s; do
		if wants "$s"; then run_stages "$s"; fi
	done
}

# start COMMAND... runs a command in the background.
start() {
	set -m # a process group, which clean_up can end
	"$@" &
	background+=($!)
	set +m
}

# await_background waits for each command by itself, since one that failed or was killed must fail the run.
await_background() {
	local pid
	for pid in "${background[@]}"; do wait "$pid"; done
	background=()
}

# lane NICENESS STAGE... runs the wanted ones of some stages, and keeps their output for later.
lane() {
	exec >"$work/lane.$2" 2>&1
	renice -n "$1" -p "$BASHPID" >/dev/null
	run_wanted "${@:2}"
}

run_lanes() {
	start lane 19 "${early[@]}"
	run_wanted compile
	start lane 19 "${computing[@]}"
	start lane "$(nice)" "${upgrades[@]}"
	run_wanted "${waiting[@]}"
	await_background
	cat "$work"/lane.*
	run_wanted "${solitary[@]}"
}

clean_up() {
	local pid
	for pid in "${background[@]}"; do kill -- "-$pid" 2>/dev/null || true; done
	rm -rf "$work"
}

[ $# -gt 0 ] || set -- gate
wanted=() lanes='' whole='' seeds=fresh
[ "$*" != gate ] || seeds=fixed
export PADDOCK_SEEDS=${PADDOCK_SEEDS:-$seeds}
if [[ $PADDOCK_SEEDS != @(fixed|fresh) ]]; then
	echo ".ci/run: PADDOCK_SEEDS must be fixed or fresh" >&2
	exit 2
fi
for s; do
	if [ "$s" = all ]; then
		read -ra members < <(xargs <<<"$all")
		wanted+=("${members[@]}") lanes=1 whole=1
	elif [ -n "$s" ] && [ -n "${groups[$s]:-}" ]; then
		read -ra members < <(xargs <<<"${groups[$s]}")
		wanted+=("${members[@]}") lanes=1
	elif [[ " ${stages[*]} " == *" $s "* ]]; then
		wanted+=("$s")
	else
		echo ".ci/run: no group or stage $s; the groups are all ${!groups[*]}, and the stages ${stages[*]}" >&2
		exit 2
	fi
done

work=$(mktemp -d) background=()
trap clean_up EXIT
prepare
commit=$(git describe --always --dirty)
mkdir -p "$results"
if [ -n "$lanes" ]; then run_lanes; else run_stages "$@"; fi
if [ -n "$whole" ] && [ ! -e "$work/failed" ]; then run_stages skips; fi

printf '\n'
cat "$work/summary"
if [ -e "$work/failed" ]; then
	failed=$(xargs <"$work/failed")
	again=".ci/run $failed"
	[ "$PADDOCK_SEEDS" = fresh ] || again="PADDOCK_SEEDS=fixed $again"
	printf '\n.ci/run: failed: %s (%d s in all); again: %s\n' "$failed" "$SECONDS" "$again" >&2
	exit 1
fi
printf '\nall passed in %d s\n' "$SECONDS"
