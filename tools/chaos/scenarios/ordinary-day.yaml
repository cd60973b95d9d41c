name: ordinary-day
description: A cluster with a light load has occasional faults.
cluster: {controlPlane: 3, workers: 5}
run: 5m
workload:
  registers: {keys: 2, clients: 2, every: 1s}
  rollouts: {deployments: 1, replicas: 4, every: 60s}
faults:
  random: {every: 60s, shortest: 1s, longest: 15s, kinds: {crash: 1, power: 1, cut: 1, skew: 1, slowDisk: 1}}
