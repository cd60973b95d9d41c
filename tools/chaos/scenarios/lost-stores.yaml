name: lost-stores
description: Nodes lose and repair replicas while clients write unusual values. Every acknowledged write must read back.
cluster: {controlPlane: 3, workers: 1, shards: 2, limits: tiny}
run: 25s
workload:
  registers: {keys: 2, clients: 3, every: 250ms}
  unusualValues: {every: 1s}
faults:
  random: {every: 5s, longest: 5s, controlPlanePercent: 100, kinds: {lostStore: 3, lostShard: 2, isolate: 1, power: 1}}
