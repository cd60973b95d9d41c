name: power
description: Hosts lose power at random times, several at once, and restart.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 5, every: 12s}
faults:
  random: {every: 5s, shortest: 1s, longest: 15s, kinds: {power: 2, crash: 1}}
