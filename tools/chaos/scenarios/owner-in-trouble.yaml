name: owner-in-trouble
description: An administrator changes the control plane while its nodes crash, pause and are partitioned.
cluster: {controlPlane: 3, workers: 1}
run: 2m
workload:
  registers: {keys: 3, clients: 4, every: 300ms}
  owner: {every: 8s, most: 5}
faults:
  random: {every: 10s, shortest: 500ms, longest: 8s, controlPlanePercent: 100,
           kinds: {crash: 2, power: 1, pause: 1, cut: 1, isolate: 1, slowDisk: 1}}
