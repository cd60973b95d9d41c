name: partitions
description: The network is partitioned, in one direction and into groups, while clients read and write.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 4, every: 15s}
faults:
  random: {every: 5s, shortest: 500ms, longest: 12s, kinds: {cut: 2, oneWay: 2, isolate: 1, split: 1, reset: 1, loss: 1}}
