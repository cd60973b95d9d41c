name: tiny-limits
description: Bursts of writes overflow tiny buffers while hosts fall behind. No watch or informer may miss a change.
cluster: {controlPlane: 3, workers: 1, limits: tiny}
run: 25s
workload:
  bursts: {objects: 16, every: 3s}
  watches: {clients: 2, every: 8s}
  revocations: {every: 1500ms}
  rollouts: {deployments: 1, replicas: 3, every: 8s}
faults:
  random: {every: 4s, longest: 6s, durations: timeouts, controlPlanePercent: 80, kinds: {pause: 3, isolate: 2, slowActor: 2, crash: 1}}
