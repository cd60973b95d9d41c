name: containers
description: Containers, node processes and hosts are killed. Services must recover, and no orphaned container may remain.
cluster: {controlPlane: 3, workers: 2, runtime: embedded}
run: 60s
ready: 3m
converge: 5m
workload:
  registers: {keys: 4, clients: 4, every: 300ms}
  rollouts: {deployments: 2, replicas: 4, every: 12s}
faults:
  random:
    every: 5s
    shortest: 500ms
    longest: 10s
    kinds: {containerKill: 4, crash: 2, power: 1, pause: 1, isolate: 1, cut: 1}
