name: combined
description: Each seed combines a random subset of features and faults, on a cluster of at most this size.
cluster: {controlPlane: 3, workers: 2}
run: 45s
features: [renewals, shards, rotation, restores, diskCopies, addressChanges, moves, mixedVersions]
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
  bursts: {every: 3s, objects: 8}
  secrets: {every: 2s}
  rollouts: {deployments: 1, replicas: 2, every: 10s}
  watches: {clients: 3, every: 20s, resources: [configmaps, secrets, leases.coordination.k8s.io, pods]}
faults:
  random: {every: 12s, shortest: 500ms, longest: 6s, kinds: {crash: 1, power: 1, pause: 1, isolate: 1}}
