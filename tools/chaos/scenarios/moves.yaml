name: moves
description: The seed places the components, which then move often. Nothing else goes wrong.
cluster: {controlPlane: 3, workers: 3, placement: random}
run: 30s
workload:
  registers: {keys: 3, clients: 3, every: 300ms}
  rollouts: {deployments: 1, replicas: 3, every: 8s}
  namespaces: {every: 10s, objects: 2}
faults:
  random: {every: 2s, kinds: {moveComponent: 3, addComponent: 1, removeComponent: 1}}
