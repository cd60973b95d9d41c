name: owner
description: Control-plane nodes, including the leader, join, are removed, fail permanently and are replaced, in any order.
cluster: {controlPlane: 1, workers: 1}
run: 2m
workload:
  registers: {keys: 3, clients: 4, every: 300ms}
  owner: {every: 5s, most: 5}
