name: namespaces
description: Namespaces with objects are created and deleted under many kinds of faults.
cluster: {controlPlane: 3, workers: 3}
run: 60s
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
  namespaces: {every: 8s, objects: 6}
faults:
  random: {every: 6s, shortest: 500ms, longest: 10s}
