name: rollout
description: Deployments roll out while individual processes are killed.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  rollouts: {deployments: 2, replicas: 6, every: 10s}
faults:
  random: {every: 8s, shortest: 1s, longest: 10s, kinds: {crash: 1}}
