name: pauses
description: Processes are paused and resumed without notice, the network is slow, and clocks are skewed.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 4, every: 15s}
faults:
  random: {every: 5s, shortest: 500ms, longest: 12s, kinds: {pause: 3, slow: 1, skew: 1}}
