name: busy-disks
description: Every sync takes 500 ms on all servers while clients write. No leader may change.
cluster: {controlPlane: 3, workers: 2}
run: 60s
failovers: forbidden
workload:
  registers: {keys: 8, clients: 8, every: 100ms}
  rollouts: {deployments: 1, replicas: 3, every: 15s}
faults:
  schedule:
    - {at: 1s, for: 24h, fault: slowDisk, node: master1, by: 500ms}
    - {at: 1s, for: 24h, fault: slowDisk, node: master2, by: 500ms}
    - {at: 1s, for: 24h, fault: slowDisk, node: master3, by: 500ms}
