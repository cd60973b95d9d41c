name: cut-off
description: Most workers are partitioned for ten minutes, then all of them, while controllers fail over. Running pods must keep running.
cluster: {controlPlane: 3, workers: 4}
run: 19m
workload:
  steady: {deployments: 1, replicas: 4}
  handwritten: {sets: 1}
faults:
  schedule:
    - {at: 20s, for: 10m, fault: split, side: [worker4, worker5, worker6]}
    - {at: 62s, for: 10s, fault: crash, node: master1}
    - {at: 12m, for: 400s, fault: split, side: [worker4, worker5, worker6, worker7]}
    - {at: 15m, for: 10s, fault: crash, node: master2}
