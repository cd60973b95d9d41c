name: daemons
description: DaemonSets change while nodes crash, lose power and are partitioned. In the end, each node must have its pod.
cluster: {controlPlane: 3, workers: 5}
run: 90s
workload:
  daemonSets: {sets: 2, every: 8s}
faults:
  random:
    every: 6s
    shortest: 1s
    longest: 60s
    controlPlanePercent: 40
    kinds: {crash: 2, power: 2, pause: 1, isolate: 2, cut: 1, slowActor: 1}
