name: mixed
description: Many kinds of faults are combined. Disk failures are covered by the failing-disks scenario.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 2, replicas: 5, every: 12s}
  namespaces: {every: 15s, objects: 3}
faults:
  random:
    every: 4s
    shortest: 500ms
    longest: 15s
    kinds: {crash: 1, power: 1, pause: 1, cut: 1, oneWay: 1, isolate: 1, split: 1, slow: 1, reset: 1, skew: 1,
            slowDisk: 1, slowActor: 1}
