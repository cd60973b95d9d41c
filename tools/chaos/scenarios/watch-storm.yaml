name: watch-storm
description: Many watches move between API servers while the servers are killed.
cluster: {controlPlane: 3, workers: 2}
run: 40s
workload:
  registers: {keys: 6, clients: 6, every: 100ms}
  watches: {clients: 20, every: 2s}
faults:
  random: {every: 5s, shortest: 500ms, longest: 6s, controlPlanePercent: 100, kinds: {crash: 2, reset: 2, isolate: 1, slowActor: 1}}
