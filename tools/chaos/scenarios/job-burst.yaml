name: job-burst
description: Many short Jobs run at once while nodes and controllers fail. Each pod must be counted exactly once.
cluster: {controlPlane: 3, workers: 4}
run: 60s
workload:
  jobs: {every: 8s, jobs: 4, pods: 5}
faults:
  random: {every: 6s, shortest: 1s, longest: 10s, kinds: {crash: 3, power: 1, pause: 1, isolate: 1}}
