name: lost-workers
description: Two workers are offline until their pods are evicted and recreated on other nodes, and then they return.
cluster: {controlPlane: 3, workers: 4}
run: 10m
workload:
  rollouts: {deployments: 2, replicas: 6, every: 4m}
  statefulSets: {sets: 2, replicas: 3, every: 1m}
faults:
  schedule:
    - {at: 20s, for: 8m, fault: isolate, node: worker4}
    - {at: 25s, for: 8m, fault: pause, node: worker5}
