# The web shop of docs/guide/tutorial.md: a database on a claim, and web servers that take orders. Both use the sample image.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
data:
  order: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    echo "order $(wget -qO- http://db:8080/cgi-bin/count), taken by $(hostname)"
  count: |
    #!/bin/sh
    date >>/data/orders
    printf 'Content-Type: text/plain\r\n\r\n'
    wc -l </data/orders
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers:
      - name: db
        image: docker.io/library/troupe-sample:1
        readinessProbe:
          tcpSocket: {port: 8080}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: scripts, mountPath: /tmp/cgi-bin}
      volumes:
      - name: scripts
        configMap: {name: shop, defaultMode: 0755, items: [{key: count, path: count}]}
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 100Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: db
spec:
  selector: {app: db}
  ports:
  - port: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # Without these, pods wait five minutes for a lost node.
      tolerations:
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
      containers:
      - name: shop
        image: docker.io/library/troupe-sample:1
        resources:
          requests: {cpu: 10m, memory: 8Mi}
        readinessProbe:
          tcpSocket: {port: 8080}
        volumeMounts:
        - {name: scripts, mountPath: /tmp/cgi-bin}
      volumes:
      - name: scripts
        configMap: {name: shop, defaultMode: 0755, items: [{key: order, path: order}]}
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports:
  - port: 80
    targetPort: 8080
