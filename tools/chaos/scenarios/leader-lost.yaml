name: leader-lost
description: Each control-plane node fails in turn, starting with the initial leader.
cluster: {controlPlane: 3, workers: 3}
run: 60s
workload:
  registers: {keys: 4, clients: 6, every: 100ms}
  rollouts: {deployments: 1, replicas: 4, every: 10s}
faults:
  schedule:
    - {at: 5s, for: 10s, fault: power, node: master1}
    - {at: 25s, for: 8s, fault: isolate, node: master2}
    - {at: 45s, for: 5s, fault: pause, node: master3}
