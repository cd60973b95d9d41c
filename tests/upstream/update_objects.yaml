# The objects whose fields updates_suite.py changes. Each test replaces NAME with a unique name. A type that several kinds
# contain is tested with the first one. The objects must not affect each other, so rules and selectors match nothing.
v1 PodTemplate:
  template:
    spec:
      containers:
        - name: c
          image: i
          env: [{name: A}]
          ports: [{containerPort: 80}]
          livenessProbe: {httpGet: {port: 80}}
      volumes: [{name: a}]
      tolerations: [{operator: Exists}]
v1 Pod:
  spec:
    containers: &containers [{name: c, image: i}]
    serviceAccountName: default
    automountServiceAccountToken: false
    tolerations: [{operator: Exists}]
apps/v1 Deployment:
  spec: &workload
    selector: {matchLabels: {a: a}}
    template: &template {metadata: {labels: {a: a}}, spec: {containers: *containers}}
apps/v1 ReplicaSet: {spec: *workload}
apps/v1 DaemonSet: {spec: *workload}
apps/v1 StatefulSet: {spec: *workload}
apps/v1 ControllerRevision: {revision: 1, data: {a: a}}
v1 ReplicationController: {spec: {template: *template}}
batch/v1 CronJob:
  spec:
    schedule: "@daily"
    jobTemplate:
      spec:
        template: &job {metadata: {labels: {a: a}}, spec: {containers: *containers, restartPolicy: Never}}
batch/v1 Job: {spec: {manualSelector: true, selector: {matchLabels: {a: a}}, template: *job}}
v1 ConfigMap: {}
v1 Secret: {}
v1 ServiceAccount: {}
v1 Namespace: {}
v1 Node: {}
v1 Service: {spec: {ports: [{port: 80}]}}
v1 Endpoints: {subsets: [{addresses: [{ip: 10.1.0.1}], ports: [{port: 80}]}]}
v1 Event: {involvedObject: {namespace: default}}
v1 LimitRange: {metadata: {namespace: kube-public}, spec: {limits: [{type: Container}]}}
v1 ResourceQuota: {metadata: {namespace: kube-public}}
v1 PersistentVolumeClaim: {spec: {accessModes: [ReadWriteOnce], storageClassName: a, resources: {requests: {storage: 1Gi}}}}
v1 PersistentVolume: {spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: a, volumeHandle: a}}}
events.k8s.io/v1 Event:
  eventTime: "2020-01-01T00:00:00.000000Z"
  regarding: {namespace: default}
  reportingController: a
  reportingInstance: a
  action: a
  reason: a
  type: Normal
autoscaling/v2 HorizontalPodAutoscaler: &autoscaler
  spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}
autoscaling/v1 HorizontalPodAutoscaler: *autoscaler
networking.k8s.io/v1 NetworkPolicy: {spec: {podSelector: {}, ingress: [{from: [{podSelector: {matchLabels: {a: a}}}]}]}}
networking.k8s.io/v1 IngressClass: {spec: {controller: example.com/a}}
networking.k8s.io/v1 Ingress:
  spec:
    ingressClassName: a
    defaultBackend: &backend {service: {name: a, port: {number: 80}}}
    rules: [{http: {paths: [{path: /, pathType: Prefix, backend: *backend}]}}]
networking.k8s.io/v1 IPAddress: {metadata: {name: 10.2.0.1}, spec: {parentRef: {resource: a, name: a}}}
networking.k8s.io/v1 ServiceCIDR: {spec: {cidrs: [10.0.0.0/24]}}
discovery.k8s.io/v1 EndpointSlice: {addressType: IPv4, endpoints: [{addresses: [10.1.0.1]}]}
policy/v1 PodDisruptionBudget: {}
rbac.authorization.k8s.io/v1 ClusterRole: {rules: [{verbs: [get], apiGroups: [a], resources: [a]}]}
rbac.authorization.k8s.io/v1 Role: {}
rbac.authorization.k8s.io/v1 ClusterRoleBinding: &binding {roleRef: {kind: ClusterRole, name: a}, subjects: [{kind: User, name: a}]}
rbac.authorization.k8s.io/v1 RoleBinding: *binding
storage.k8s.io/v1 CSIDriver: {}
storage.k8s.io/v1 CSINode: {spec: {drivers: [{name: a, nodeID: a}]}}
storage.k8s.io/v1 CSIStorageCapacity: {storageClassName: a}
storage.k8s.io/v1 StorageClass: {provisioner: a}
storage.k8s.io/v1 VolumeAttachment: {spec: {attacher: a, nodeName: a, source: {persistentVolumeName: a}}}
storage.k8s.io/v1 VolumeAttributesClass: {driverName: a, parameters: {a: a}}
scheduling.k8s.io/v1 PriorityClass: {value: 1}
coordination.k8s.io/v1 Lease: {}
node.k8s.io/v1 RuntimeClass: {handler: a}
resource.k8s.io/v1 DeviceClass: {}
resource.k8s.io/v1 ResourceClaim: &claim {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: a}}]}}}
resource.k8s.io/v1 ResourceClaimTemplate: {spec: *claim}
resource.k8s.io/v1 ResourceSlice: {spec: {driver: a, nodeName: a, pool: {name: a, resourceSliceCount: 1}, devices: [{name: a}]}}
admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration: &webhooks
  webhooks:
    - name: a.example.com
      admissionReviewVersions: [v1]
      sideEffects: None
      clientConfig: {service: {namespace: a, name: a}}
      rules: &rules [{operations: [CREATE], apiGroups: [a], apiVersions: [a], resources: [a]}]
admissionregistration.k8s.io/v1 MutatingWebhookConfiguration: *webhooks
admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy:
  spec: {matchConstraints: {resourceRules: *rules}, validations: [{expression: "true"}]}
admissionregistration.k8s.io/v1 ValidatingAdmissionPolicyBinding: {spec: {policyName: a, validationActions: [Audit]}}
flowcontrol.apiserver.k8s.io/v1 FlowSchema:
  spec:
    priorityLevelConfiguration: {name: catch-all}
    rules: [{subjects: [{kind: User, user: {name: a}}], nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]}]
flowcontrol.apiserver.k8s.io/v1 PriorityLevelConfiguration:
  spec: {type: Limited, limited: {limitResponse: {type: Queue, queuing: {}}}}
apiregistration.k8s.io/v1 APIService:
  metadata: {name: v1.NAME.example.com}
  spec: {group: NAME.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1}
apiextensions.k8s.io/v1 CustomResourceDefinition:
  metadata: {name: things.NAME.example.com}
  spec:
    group: NAME.example.com
    scope: Cluster
    names: {plural: things, kind: Thing}
    versions: [{name: v1, served: false, storage: true, schema: {openAPIV3Schema: {type: object}}}]
