name: calm
description: No faults are injected, so a failure in this baseline does not depend on faults.
cluster: {controlPlane: 3, workers: 5}
run: 30s
workload:
  registers: {keys: 4, clients: 6, every: 200ms}
  rollouts: {deployments: 2, replicas: 6, every: 8s}
  namespaces: {every: 8s, objects: 5}
