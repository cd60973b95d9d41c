name: flapping
description: Workers repeatedly lose their connection to the control plane, for both less and more than the node grace period.
cluster: {controlPlane: 3, workers: 5}
run: 90s
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
  rollouts: {deployments: 2, replicas: 6, every: 15s}
faults:
  random: {every: 4s, shortest: 2s, longest: 60s, controlPlanePercent: 0, kinds: {isolate: 3, pause: 1, reset: 1, loss: 2}}
