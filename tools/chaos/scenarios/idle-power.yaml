name: idle-power
description: Hosts of an idle cluster fail while Lease renewals are only in memory. No revision may be used twice.
cluster: {controlPlane: 3, workers: 1}
run: 120s
workload:
  rollouts: {deployments: 1, replicas: 1, every: 40s}
faults:
  random: {every: 15s, shortest: 200ms, longest: 4s, controlPlanePercent: 100, kinds: {power: 3, crash: 1, pause: 1}}
