name: elections
description: Elections repeat because each leader is partitioned, loses power or is paused.
cluster: {controlPlane: 5, workers: 1}
run: 60s
workload:
  registers: {keys: 3, clients: 8, every: 100ms}
faults:
  random: {every: 1500ms, shortest: 200ms, longest: 3s, controlPlanePercent: 100, kinds: {isolate: 2, power: 2, pause: 2, oneWay: 1, slowDisk: 1}}
