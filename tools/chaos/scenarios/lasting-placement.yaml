name: lasting-placement
description: The seed places the components on five servers and two workers, of which several stay faulty.
cluster: {controlPlane: 5, workers: 2, placement: random}
run: 8s
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
faults:
  lasting: {for: 30s}
