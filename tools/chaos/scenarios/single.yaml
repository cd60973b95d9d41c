name: single
description: The process, power and disk of the only control-plane node fail. No acknowledged write may be lost.
cluster: {controlPlane: 1, workers: 2}
run: 40s
workload:
  registers: {keys: 3, clients: 4, every: 100ms}
  rollouts: {deployments: 1, replicas: 3, every: 10s}
faults:
  random: {every: 5s, shortest: 200ms, longest: 4s, controlPlanePercent: 80, kinds: {power: 3, crash: 1, pause: 1, failingSync: 1}}
