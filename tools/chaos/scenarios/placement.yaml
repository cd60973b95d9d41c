name: placement
description: The seed places the components, which then move while nodes crash and the network is partitioned.
cluster: {controlPlane: 3, workers: 3, placement: random}
run: 30s
workload:
  registers: {keys: 3, clients: 3, every: 300ms}
  rollouts: {deployments: 1, replicas: 3, every: 8s}
  watches: {clients: 1, every: 5s}
faults:
  random:
    every: 2s
    shortest: 500ms
    longest: 8s
    controlPlanePercent: 50
    kinds: {moveComponent: 6, addComponent: 2, removeComponent: 2, crash: 2, power: 1, pause: 1, cut: 1, isolate: 1,
            split: 1, reset: 1}
