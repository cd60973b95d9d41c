name: lifecycle
description: Keys rotate, settings change and components move while files are damaged, the power fails and clocks jump.
cluster: {controlPlane: 3, workers: 2, shards: 3}
run: 20s
converge: 4m
workload:
  registers: {keys: 2, clients: 2, every: 400ms}
  secrets: {every: 1s}
  rollouts: {deployments: 1, replicas: 2, every: 15s}
  rotations: {every: 6s}
  settingChanges: {every: 8s}
faults:
  random:
    every: 2s
    shortest: 1s
    longest: 8s
    controlPlanePercent: 70
    kinds: {damagedFile: 4, lostShard: 2, lostStore: 1, bitRot: 1, moveComponent: 3, power: 2, interruptedWrite: 3, skew: 1}
  schedule:
    - {at: 4s, for: 6s, fault: skew, node: master2, by: -20000h}
    - {at: 11s, for: 6s, fault: skew, node: master1, by: 90000h}
