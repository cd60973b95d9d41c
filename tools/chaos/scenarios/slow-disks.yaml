name: slow-disks
description: The disks of the control-plane nodes are slow, one at a time and all at once.
cluster: {controlPlane: 3, workers: 2}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 1, replicas: 3, every: 15s}
faults:
  random: {every: 5s, shortest: 2s, longest: 15s, kinds: {slowDisk: 4, power: 1}}
