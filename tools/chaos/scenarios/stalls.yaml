name: stalls
description: Processes stall for about as long as a timeout. Each Job must run once, and no node may be overcommitted.
cluster: {controlPlane: 3, workers: 2, limits: tiny}
run: 30s
workload:
  oneShotJobs: {every: 1500ms}
  competingPods: {pods: 3, every: 6s}
faults:
  random: {every: 5s, longest: 20s, durations: timeouts, controlPlanePercent: 90, kinds: {pause: 4, isolate: 1}}
