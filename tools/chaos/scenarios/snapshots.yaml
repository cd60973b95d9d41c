name: snapshots
description: Members are offline until the log entries that they missed are compacted, and then catch up from a snapshot.
cluster: {controlPlane: 3, workers: 1}
run: 60s
workload:
  registers: {keys: 4, clients: 16, every: 50ms}
faults:
  random: {every: 12s, shortest: 6s, longest: 15s, controlPlanePercent: 100, kinds: {power: 2, isolate: 2, pause: 1}}
