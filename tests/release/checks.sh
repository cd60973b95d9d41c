#!/bin/sh
# Checks a running node of a release, on its host. It needs only busybox and `troupe` on the PATH.
#   checks.sh EXAMPLES-DIRECTORY CHECK...
# `sample` must come first. `survived` follows a restart of the host. CHECK_SECONDS limits each wait.
set -eu
examples=$1
shift
seconds=${CHECK_SECONDS:-90}
image=docker.io/library/troupe-sample:1

k() { troupe kubectl "$@"; }
fail() { echo "FAILED: $*" >&2; k get pods -o wide >&2; k events --types=Warning >&2; exit 1; }
wait_for() {
  end=$(($(date +%s) + seconds))
  until out=$("$@" 2>&1); do
    [ "$(date +%s)" -lt $end ] || fail "$*: $out"
    sleep 0.2
  done
}
is_ready() { k wait --for=condition=Ready "pod/$1" --timeout="${seconds}s" >/dev/null || fail "pod $1 is not ready"; }
reaches_web() { k exec "$1" -- timeout 3 wget -qO- http://web.default.svc.cluster.local/ | grep -q '^Hello from web-'; }
# The pod must still be able to run a command and to resolve the name.
is_blocked() { k exec "$1" -- sh -c 'nslookup web.default.svc.cluster.local && ! timeout 2 wget -qO- http://web/'; }
ingress_responds() { busybox wget -qO- --header 'Host: web.example' "http://127.0.0.1:$1/" | grep -q '^Hello from web-'; }
has_content() { [ "$(k exec "$1" -- cat /data/file)" = "$2" ]; }

# pod NAME [FIELDS OF THE CONTAINER [FIELDS OF THE POD]]
pod() {
  k apply -f - >/dev/null <<END
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {name: $1}}
spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: "$image", ${2:-}}], ${3:-}}
END
}
pod_with_claim() { pod "$1" 'volumeMounts: [{name: v, mountPath: /data}]' "volumes: [{name: v, persistentVolumeClaim: {claimName: $2}}]"; }

check_sample() {
  troupe image load "$examples/sample-image.tar" >/dev/null
  wait_for k get serviceaccount default
  k apply -f "$examples/web.yaml" >/dev/null
  k rollout status deployment/web --timeout="${seconds}s" >/dev/null || fail "the sample is not ready"
  wait_for reaches_web deployment/web
  k logs deployment/web 2>/dev/null | grep -q '^serving on' || fail "the sample has no log"
}

check_policy() {
  pod friend && pod stranger && is_ready friend && is_ready stranger
  wait_for reaches_web stranger
  k apply -f - >/dev/null <<END
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec: {podSelector: {matchLabels: {app: web}}, ingress: [{from: [{podSelector: {matchLabels: {name: friend}}}]}]}
END
  wait_for is_blocked stranger
  wait_for reaches_web friend
  k delete networkpolicy web >/dev/null
}

# The sample runs on three nodes, and one of its pods reaches all others.
check_spread() {
  reaches_all() {
    [ "$(k get pods -l app=web -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort -u | wc -l)" = 3 ] || return
    for address in $(k get pods -l app=web -o 'jsonpath={..podIP}'); do
      k exec deployment/web -- timeout 3 wget -qO- "http://$address:8080/" || return
    done
  }
  wait_for reaches_all
}

check_ingress() {
  k create ingress web --rule 'web.example/*=web:80' >/dev/null
  wait_for ingress_responds 80
}

# A host port needs the CNI plugin portmap and iptables.
check_host_port() {
  pod web-port 'ports: [{containerPort: 8080, hostPort: 8081}]' && is_ready web-port
  wait_for ingress_responds 8081
}

check_crun() {
  echo '{"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "crun"}, "handler": "crun"}' |
    k apply -f - >/dev/null
  pod crun 'volumeMounts: [{name: v, mountPath: /v}, {name: v, mountPath: /v/nested, readOnly: true}]' \
    'runtimeClassName: crun, volumes: [{name: v, emptyDir: {}}]' && is_ready crun
  k exec crun -- sh -c 'touch /v/a && test -f /v/nested/a && ! touch /v/nested/b 2>/dev/null' || fail "the nested volume is wrong"
  wait_for reaches_web crun
}

check_time_zone() {
  cron_job() {
    k create --dry-run=server -f - <<END
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly}
spec:
  schedule: "0 3 * * *"
  timeZone: $1
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "$image"}]}}}}
END
  }
  cron_job Europe/Berlin >/dev/null || fail "a time zone was rejected"
  ! cron_job Europe/Atlantis >/dev/null 2>&1 || fail "the node has no time zone database"
}

check_backup() {
  k apply -f - >/dev/null <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
END
  pod_with_claim writer data && is_ready writer
  k annotate pod writer troupe.dev/backup-freeze-timeout=5m >/dev/null
  k exec writer -- sh -c 'echo saved >/data/file'
  troupe volume backup data >/dev/null
  k exec writer -- sh -c 'echo changed >/data/file'
  troupe volume restore data --to restored >/dev/null
  pod_with_claim reader restored && is_ready reader
  has_content reader saved || fail "the restored volume has other content"
}

check_doctor() {
  # A kernel that hides its list of modules makes doctor exit with 2.
  report=$(troupe doctor --skip pod-traffic) || [ $? = 2 ] || fail "$report"
  echo "$report" | grep -q 'From the bundle in .*: runc, crun, conmon, nft' || fail "doctor does not list the bundle: $report"
}

# The sample runs again. If `backup` has run, the volumes still have their data.
check_survived() {
  wait_for troupe status --ready
  wait_for reaches_web deployment/web
  if k get pod writer >/dev/null 2>&1; then
    wait_for has_content writer changed
    wait_for has_content reader saved
  fi
  if k get ingress web >/dev/null 2>&1; then wait_for ingress_responds 80; fi
}

for check in "$@"; do
  began=$(date +%s)
  "check_$check"
  echo "ok      $check ($(($(date +%s) - began)) s)"
done
