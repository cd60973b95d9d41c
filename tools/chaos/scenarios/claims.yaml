name: claims
description: StatefulSets with PVCs change and lose pods and PVCs while nodes and controllers fail. Each PVC must have exactly one volume.
cluster: {controlPlane: 3, workers: 4}
run: 90s
workload:
  statefulSets: {sets: 2, replicas: 3, claims: 1, every: 5s}
faults:
  random:
    every: 6s
    shortest: 1s
    longest: 15s
    controlPlanePercent: 50
    kinds: {crash: 3, power: 2, pause: 2, isolate: 2, cut: 1, slowActor: 1}
