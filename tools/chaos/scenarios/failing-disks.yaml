name: failing-disks
description: Disks fill up, fail to sync and return corrupt data. The affected nodes restart or repair their replicas.
cluster: {controlPlane: 3, workers: 2, shards: 2}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 3, every: 15s}
faults:
  random: {every: 8s, shortest: 1s, longest: 8s, kinds: {fullDisk: 2, failingSync: 2, bitRot: 1, power: 1}}
