name: tiny-mixed
description: Overlapping stalls, crashes and lost stores hit Jobs, bursts and revocations in a cluster with tiny limits.
cluster: {controlPlane: 3, workers: 2, limits: tiny}
run: 20s
workload:
  oneShotJobs: {every: 600ms}
  competingPods: {pods: 3, every: 5s}
  bursts: {objects: 12, every: 4s}
  revocations: {every: 3s}
  unusualValues: {every: 2s}
  watches: {clients: 1, every: 5s}
faults:
  random: {every: 1500ms, longest: 6s, durations: timeouts, controlPlanePercent: 85, kinds: {pause: 4, isolate: 2, slowActor: 2, crash: 1, lostStore: 1, power: 1, oneWay: 1}}
