name: lasting-faults
description: After random faults, a minority stays faulty. The other hosts must make progress and report the cause.
cluster: {controlPlane: 3, workers: 2}
run: 8s
workload:
  registers: {keys: 2, clients: 2, every: 500ms}
  rollouts: {deployments: 1, replicas: 2, every: 20s}
faults:
  random:
    every: 3s
    longest: 8s
    kinds: {crash: 1, power: 1, pause: 1, cut: 1, isolate: 1, slowDisk: 1, hungDisk: 1, fullDisk: 1, failingWrite: 1,
            newAddress: 2, slowLink: 1, lowMemory: 1, restartLoop: 1}
  lasting:
    kinds: {crash: 1, power: 1, pause: 1, cut: 1, oneWay: 1, isolate: 1, slowDisk: 2, hungDisk: 3, fullDisk: 3,
            slowLink: 2, lowMemory: 2, restartLoop: 2}
