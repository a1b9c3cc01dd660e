# shellcheck shell=bash
# Sets the variables that daily work and .ci/run share, so that they also share Go's builds.

# -trimpath lets checkouts in different directories share builds too. Only a debugger needs DWARF,
# the linter includes vet, and the compiler and the linker are faster with more memory.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false -ldflags=-w -vet=off '-toolexec=env GOGC=400'"
if [ -n "${CI:-}" ]; then
	GOFLAGS+=' -count=1' # elsewhere, Go doesn't repeat tests whose inputs are unchanged
fi
export GOFLAGS CGO_ENABLED=0

# This directory outlasts a run, because Go repeats tests whenever PATH changes. It isn't in the
# home directory, because root's tests run OpenSearch as nobody.
lasting=${TESTUDO_CI_DIR:-/var/tmp/testudo-ci-$UID}
(umask 022 && mkdir -p "$lasting/programs")
if [ -L "$lasting" ] || [ ! -O "$lasting" ]; then
	echo "$lasting is a link, or belongs to another user; name a directory of yours in TESTUDO_CI_DIR" >&2
	exit 1
fi

# .ci/install fills these directories. It takes each version from the end of the name.
programs=$lasting/programs
node_dir=$programs/nodejs-26
axe_dir=$programs/axe-core-4.14.2
oidc_dir=$programs/oidc-provider-9.17.0
opensearch_dir=$programs/opensearch-2.19.1
seaweedfs_dir=$programs/seaweedfs-4.18
previous_program=$programs/testudo-978163cb # release 0.5; a file, which only ".ci/install previous" builds
if [[ $PATH != *"$node_dir/bin"* ]]; then
	PATH=$node_dir/bin:$PATH:$programs/nginx/bin:$programs/prometheus/usr/bin:$programs/kubernetes/bin:$programs/syslog-ng/run:$programs/journal/run
fi

# if_installed DIR prints DIR if .ci/install has completed it.
if_installed() {
	if [ -e "$1/.complete" ]; then
		echo "$1"
	fi
}

# These print the directory of a server, or nothing if the machine lacks it.
find_axe() { echo "${TESTUDO_AXE:-$(if_installed "$axe_dir")}"; }
find_oidc() { echo "${TESTUDO_OIDC_PROVIDER:-$(if_installed "$oidc_dir")}"; }
find_opensearch() { echo "${TESTUDO_OPENSEARCH:-$(if_installed "$opensearch_dir")}"; }
find_seaweedfs() { echo "${TESTUDO_SEAWEEDFS:-$(if_installed "$seaweedfs_dir")}"; }

# find_previous prints the program of the release before, or nothing if the machine lacks it.
find_previous() {
	if [ -n "${TESTUDO_PREVIOUS_RELEASE:-}" ] || [ -x "$previous_program" ]; then
		echo "${TESTUDO_PREVIOUS_RELEASE:-$previous_program}"
	fi
}
