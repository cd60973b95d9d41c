name: finalizers
description: Objects with finalizers are deleted and finalized while the control plane fails.
cluster: {controlPlane: 3, workers: 2}
run: 40s
workload:
  registers: {keys: 2, clients: 2, every: 300ms}
  guards: {every: 2s}
  namespaces: {every: 10s, objects: 4}
faults:
  random: {every: 4s, shortest: 500ms, longest: 6s, controlPlanePercent: 100}
