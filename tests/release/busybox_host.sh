#!/bin/sh
# Installs, checks and upgrades a tarball on a host that has only busybox. The host has no network interface yet.
#   busybox_host.sh TARBALL NEWER-TARBALL DATA-DIRECTORY CHECK...
set -eu
tarball=$1 newer=$2
export TROUPE_DATA_DIR="$3" KUBECONFIG="$3/kubeconfig"
shift 3
home=/usr/local/lib/troupe
fail() { echo "FAILED: $*" >&2; exit 1; }
check() { "$(dirname "$0")/checks.sh" $home/share/doc/troupe/examples "$@"; }
containers() { troupe kubectl get pods -l app=web -o 'jsonpath={..containerID} {..restartCount}'; }
finish() {
  [ $? = 0 ] || tail -n 30 "$TROUPE_DATA_DIR/troupe.log" >&2
  troupe down --force --purge
}

ip link set lo up
ip link add eth0 type bridge
ip address add 192.0.2.1/24 dev eth0
ip link set eth0 up
ip route add default via 192.0.2.254

"$(dirname "$tarball")/install.sh" "$tarball"
trap finish EXIT
troupe up --detach --node-name busybox
check "$@"

before=$(containers)
troupe upgrade "$newer"
[ "$(cat $home/tarball.sha256)  -" = "$(sha256sum <"$newer")" ] || fail "the upgrade did not replace the bundle"
troupe upgrade --rollback
[ "$(cat $home/tarball.sha256)  -" = "$(sha256sum <"$tarball")" ] || fail "the rollback did not restore the bundle"
[ "$(readlink "/proc/$(cat "$TROUPE_DATA_DIR/lock")/exe")" = $home/bin/troupe ] || fail "the node runs another binary"
# The bundle that started these containers' processes has been renamed, and the newer one is deleted.
check survived
[ "$(containers)" = "$before" ] || fail "the upgrade restarted containers"
