name: types
description: CRDs are created and deleted and their objects are written while nodes fail. No object may outlive its CRD.
cluster: {controlPlane: 3, workers: 1}
run: 45s
workload:
  types: {every: 2s, objects: 6}
faults:
  random:
    every: 5s
    shortest: 500ms
    longest: 10s
    controlPlanePercent: 90
    kinds: {crash: 3, power: 1, pause: 1, isolate: 2, cut: 1, slowActor: 1}
