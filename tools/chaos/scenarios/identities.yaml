name: identities
description: StatefulSets change and lose pods while their nodes fail. No two pods with the same identity may run at once.
cluster: {controlPlane: 3, workers: 4}
run: 90s
workload:
  statefulSets: {sets: 2, replicas: 3, every: 6s}
faults:
  random:
    every: 6s
    shortest: 1s
    longest: 20s
    controlPlanePercent: 40
    kinds: {crash: 2, power: 1, pause: 2, isolate: 3, cut: 1, slowActor: 1}
