name: scale
description: Deployments change their replica count and image at the same time while workers fail and return.
cluster: {controlPlane: 3, workers: 5}
run: 60s
workload:
  rollouts: {deployments: 3, replicas: 8, every: 4s}
faults:
  random: {every: 6s, shortest: 1s, longest: 10s, controlPlanePercent: 20, kinds: {crash: 2, power: 1, pause: 1, cut: 1}}
