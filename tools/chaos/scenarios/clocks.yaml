name: clocks
description: Wall clocks jump forward and backward by up to a minute while processes are paused.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 4, every: 12s}
faults:
  random: {every: 3s, shortest: 1s, longest: 20s, kinds: {skew: 4, pause: 1, power: 1}}
