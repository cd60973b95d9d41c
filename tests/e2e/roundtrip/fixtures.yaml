# The program sets every enabled field. A field takes its value from the write, or else from the defaults of its Go type, or else
# from those of "*". Without any of these, it gets its first enum value, its own name, 1, true or one generated item.
# `null` leaves a field unset, and `only: true` leaves all unnamed fields unset. $uid and $resourceVersion are those of the previous
# write. Fields that exclude each other need several list items or writes. `update: true` changes an existing object.
defaults:
  "*":
    namespace: default
    apiVersion: example.com/v1
    ip: 10.1.0.1
    hostIP: 10.1.0.1
    caBundle: $certificateBase64
    signerName: example.com/signer
    expirationSeconds: 3600
    maxExpirationSeconds: 3600
    expression: "true"
    messageExpression: "'a'"
    effect: NoExecute
    storageClassName: class
    parameterNotFoundAction: Allow
  ObjectMeta: {only: true, name: name, labels: &labels {cpu: matchlabels, key: values}, annotations: {a: b}}
  LabelSelectorRequirement: {operator: In}
  FieldSelectorRequirement: {operator: In}
  NodeSelectorTerm: {matchFields: [{key: metadata.name}]}
  Toleration: {operator: Equal}
  DeviceToleration: {operator: Equal}

  PodSpec:
    ephemeralContainers: null
    activeDeadlineSeconds: null
    hostNetwork: null
    hostPID: null
    nodeName: null
    hostnameOverride: null
    serviceAccountName: name
    serviceAccount: name
    priorityClassName: name
    runtimeClassName: name
    os: {name: linux}
    dnsConfig: {nameservers: [10.1.0.1]}
    resources: {claims: null}
    resourceClaims: [{resourceClaimName: null}, {name: other, resourceClaimTemplateName: null}]
    initContainers: [{only: true, name: init, image: image}]
    volumes:
      - {only: true, name: name, emptyDir: {}}
      - {only: true, name: aws, awsElasticBlockStore: {}}
      - {only: true, name: azure-disk, azureDisk: {diskURI: "https://disk"}}
      - {only: true, name: azure-file, azureFile: {}}
      - {only: true, name: cephfs, cephfs: {}}
      - {only: true, name: cinder, cinder: {}}
      - {only: true, name: claim, persistentVolumeClaim: {}}
      - {only: true, name: config, configMap: {}}
      - {only: true, name: csi, csi: {}}
      - {only: true, name: downward, downwardAPI: {items: [{}, {path: other, fieldRef: null, resourceFieldRef: {}}]}}
      - {only: true, name: ephemeral, ephemeral: {volumeClaimTemplate: {metadata: {name: null}, spec: {volumeName: null}}}}
      - {only: true, name: fc, fc: {wwids: null}}
      - {only: true, name: flex, flexVolume: {}}
      - {only: true, name: flocker, flocker: {datasetUUID: null}}
      - {only: true, name: gce, gcePersistentDisk: {}}
      - {only: true, name: git, gitRepo: {}}
      - {only: true, name: glusterfs, glusterfs: {}}
      - {only: true, name: host, hostPath: {type: Directory}}
      - {only: true, name: image, image: {}}
      - {only: true, name: iscsi, iscsi: &iscsi {iqn: "iqn.2020-01.com.example:a", initiatorName: "iqn.2020-01.com.example:b"}}
      - {only: true, name: nfs, nfs: {path: /a}}
      - {only: true, name: photon, photonPersistentDisk: {}}
      - {only: true, name: portworx, portworxVolume: {}}
      - {only: true, name: projected, projected: {}}
      - {only: true, name: quobyte, quobyte: {registry: "registry:1"}}
      - {only: true, name: rbd, rbd: {}}
      - {only: true, name: scaleio, scaleIO: {}}
      - {only: true, name: secret, secret: {}}
      - {only: true, name: storageos, storageos: {}}
      - {only: true, name: vsphere, vsphereVolume: {}}
  ProjectedVolumeSource:
    sources:
      - {only: true, secret: {items: [{path: a}]}}
      - {only: true, configMap: {items: [{path: b}]}}
      - {only: true, downwardAPI: {}}
      - {only: true, serviceAccountToken: {path: c}}
      - {only: true, clusterTrustBundle: {path: d, name: null}}
      - {only: true, clusterTrustBundle: {only: true, path: e, name: name}}
      - {only: true, podCertificate: {keyType: ED25519, userAnnotations: {example.com/a: b}}}
  DownwardAPIVolumeFile: {resourceFieldRef: null}
  ObjectFieldSelector: {apiVersion: v1, fieldPath: metadata.name}
  ResourceFieldSelector: {resource: limits.cpu}
  Container: &container
    envFrom: [{secretRef: null}, {configMapRef: null}]
    env:
      - {valueFrom: null}
      - {name: a, value: null, valueFrom: {only: true, fieldRef: {}}}
      - {name: b, value: null, valueFrom: {only: true, resourceFieldRef: {}}}
      - {name: c, value: null, valueFrom: {only: true, configMapKeyRef: {}}}
      - {name: d, value: null, valueFrom: {only: true, secretKeyRef: {}}}
      - {name: e, value: null, valueFrom: {only: true, fileKeyRef: {volumeName: name}}}
    resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
    restartPolicy: Never
    restartPolicyRules: [{action: Restart, exitCodes: {operator: In}}]
    volumeMounts: [{subPath: null, recursiveReadOnly: Enabled}, {only: true, name: name, mountPath: /a, subPath: a}]
    volumeDevices: [{name: claim}]
    livenessProbe: {httpGet: {protocol: HTTP2, host: null}}
    readinessProbe: {grpc: {mode: TLS}, terminationGracePeriodSeconds: null}
    startupProbe: {exec: {}}
    lifecycle: {postStart: {only: true, httpGet: {protocol: HTTP1}}, preStop: {only: true, sleep: {}}}
  EphemeralContainer: *container
  Probe: {exec: null, httpGet: null, tcpSocket: null, grpc: null}
  SecurityContext: {windowsOptions: null}
  PodSecurityContext: {windowsOptions: null, seLinuxChangePolicy: Recursive}
  SeccompProfile: {type: Localhost}
  AppArmorProfile: {type: Localhost}
  ContainerStatus: {allocatedResourcesStatus: [{name: cpu, resources: [{health: Healthy}]}]}
  PersistentVolumeSpec: {only: true, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]}
  PersistentVolumeClaimSpec: {resources: {requests: {storage: 1Gi}}}
  PersistentVolumeClaimStatus: {allocatedResources: {storage: 1Gi}, allocatedResourceStatuses: {storage: NodeResizePending}}
  JobSpec:
    completionMode: Indexed
    completions: 3
    podReplacementPolicy: Failed
    managedBy: example.com/a
    successPolicy: {rules: [{succeededIndexes: "0"}]}
    podFailurePolicy: {rules: [{onExitCodes: null}, {onPodConditions: null, onExitCodes: {containerName: name}}]}
    template: {spec: {restartPolicy: Never}}

  HPAScalingRules: {selectPolicy: Max, policies: [{type: Pods}]}
  MetricTarget: {only: true, type: AverageValue, averageValue: "1"}
  NetworkPolicyPeer: {ipBlock: null}
  PolicyRule: {nonResourceURLs: null}
  RoleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole}
  ResourceAttributes: {fieldSelector: {rawSelector: null}, labelSelector: {rawSelector: null}}
  WebhookClientConfig: {url: null, service: {path: /a}}
  MutatingWebhook: &webhook {name: a.example.com, sideEffects: None, admissionReviewVersions: [v1]}
  ValidatingWebhook: *webhook
  NamedRuleWithOperations: {operations: [CREATE]}
  JSONSchemaProps: {only: true}
  DeviceClaim:
    requests: [{name: requests, firstAvailable: null}, {exactly: null}]
    constraints:
      - {matchAttribute: example.com/a, distinctAttribute: null}
      - {matchAttribute: null, distinctAttribute: example.com/b}
  DeviceRequestAllocationResult: {request: requests, shareID: &share 00000000-0000-4000-8000-000000000001}
  AllocatedDeviceStatus: {shareID: *share, networkData: {ips: [10.1.0.1/24]}}
  DeviceAttribute: {only: true}

writes:
  - v1 namespaces:
      metadata: {labels: {resource.kubernetes.io/admin-access: "true"}}
      spec: {finalizers: [example.com/a]}
  - v1 configmaps:
      metadata: {generateName: a, ownerReferences: [{}], finalizers: [example.com/a]}
      data: {a: b}
  - v1 secrets: {stringData: null}
  - v1 serviceaccounts: {secrets: [{only: true, name: a}]}
  - v1 endpoints: {}
  - v1 events: &event {type: Normal, series: {count: 2}}
  - events.k8s.io/v1 events:
      <<: *event
      metadata: {name: other}
      deprecatedSource: null
      deprecatedFirstTimestamp: null
      deprecatedLastTimestamp: null
      deprecatedCount: null
  # The deprecated fields can only come from a core Event.
  - events.k8s.io/v1 events: {only: true, update: true, metadata: {annotations: {a: c}}}
  - v1 nodes:
      spec: {podCIDR: 10.1.0.0/24, podCIDRs: [10.1.0.0/24]}
      status: {declaredFeatures: [Feature]}
  - v1 services:
      spec:
        type: LoadBalancer
        clusterIP: 198.18.0.99
        clusterIPs: [198.18.0.99]
        ports: [{nodePort: 30001}]
        healthCheckNodePort: 30002
        externalIPs: [192.0.2.1]
        loadBalancerIP: 192.0.2.2
        loadBalancerSourceRanges: [192.0.2.0/24]
        externalTrafficPolicy: Local
        trafficDistribution: PreferSameNode
      status: {loadBalancer: {ingress: [{ipMode: VIP}]}}

  - scheduling.k8s.io/v1 priorityclasses: {}
  - node.k8s.io/v1 runtimeclasses: {}
  - v1 pods:
      spec: {containers: [{resources: {requests: &amounts {cpu: "1", example.com/a: "1"}, limits: *amounts}}]}
      status:
        qosClass: null
        podIP: 10.1.0.1
        extendedResourceClaimStatus: {requestMappings: [{containerName: name, resourceName: example.com/a}]}
  - v1 pods/ephemeralcontainers:
      only: true
      spec:
        only: true
        ephemeralContainers:
          - name: debug
            targetContainerName: name
            volumeMounts: [{only: true, name: name, mountPath: /a}]
            ports: null
            resources: null
            resizePolicy: null
            restartPolicy: null
            restartPolicyRules: null
            livenessProbe: null
            readinessProbe: null
            startupProbe: null
            lifecycle: null
  - v1 serviceaccounts/token: {spec: {boundObjectRef: {apiVersion: v1, kind: Pod, uid: $uid}}, status: null}
  - v1 pods: {metadata: {name: evicted}, spec: {schedulingGates: null, setHostnameAsFQDN: null, hostnameOverride: a}, status: null}
  - v1 pods/eviction:
      metadata: {name: evicted}
      deleteOptions:
        preconditions: {uid: $uid, resourceVersion: $resourceVersion}
        dryRun: [All]
        propagationPolicy: Background
        orphanDependents: null
        ignoreStoreReadErrorWithClusterBreakingPotential: false
  - v1 pods/eviction: {metadata: {name: evicted}, deleteOptions: {only: true, dryRun: [All], orphanDependents: true}}
  - v1 bindings: {metadata: {name: evicted}, target: {kind: Node}}
  - v1 podtemplates:
      template:
        metadata: {selfLink: a, deletionTimestamp: "2020-01-01T00:00:00Z", deletionGracePeriodSeconds: 1}
        spec:
          os: null
          nodeName: name
          activeDeadlineSeconds: 1
          hostNetwork: true
          hostPID: true
          shareProcessNamespace: null
          securityContext: {windowsOptions: {}}
          containers:
            - securityContext: {windowsOptions: {}}
              livenessProbe: {tcpSocket: {}}
              lifecycle: {stopSignal: null, postStart: {only: true, exec: {}}, preStop: {only: true, tcpSocket: {}}}
  - v1 replicationcontrollers: {spec: {selector: *labels}}
  - v1 replicationcontrollers/scale: &scale {only: true, spec: {replicas: 2}}
  - apps/v1 controllerrevisions: {}
  - apps/v1 daemonsets: {spec: {updateStrategy: {rollingUpdate: {maxSurge: 0}}}}
  - apps/v1 deployments: {spec: {strategy: {type: RollingUpdate}, progressDeadlineSeconds: 2}}
  - apps/v1 deployments/scale: *scale
  - apps/v1 replicasets: {}
  - apps/v1 replicasets/scale: *scale
  - apps/v1 statefulsets:
      spec:
        volumeClaimTemplates: [{metadata: {name: data}}]
        persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
  - apps/v1 statefulsets/scale: *scale
  - batch/v1 jobs: {status: {completionTime: null, completedIndexes: "0", failedIndexes: "1"}}
  - batch/v1 jobs:
      metadata: {name: complete}
      status:
        only: true
        startTime: $notBefore
        completionTime: $notBefore
        conditions: [{type: SuccessCriteriaMet}, {type: Complete}]
  - batch/v1 cronjobs: {spec: {schedule: "@daily", timeZone: UTC, jobTemplate: {spec: {selector: null, manualSelector: null}}}}
  - autoscaling/v1 horizontalpodautoscalers: {metadata: {name: v1}}
  - autoscaling/v2 horizontalpodautoscalers:
      spec:
        metrics:
          - {only: true, type: Object, object: {target: {only: true, type: Value, value: "1"}}}
          - {only: true, type: Pods, pods: {}}
          - {only: true, type: Resource, resource: {target: {only: true, type: Utilization, averageUtilization: 1}}}
          - {only: true, type: ContainerResource, containerResource: {name: cpu}}
          - {only: true, type: External, external: {}}
  - policy/v1 poddisruptionbudgets: {spec: {maxUnavailable: null}}
  - policy/v1 poddisruptionbudgets: {metadata: {name: other}, spec: {minAvailable: null}}
  - coordination.k8s.io/v1 leases: {}

  - v1 persistentvolumeclaims: {}
  - v1 persistentvolumes:
      spec:
        csi: {}
        claimRef: {}
        persistentVolumeReclaimPolicy: Delete
        storageClassName: class
        mountOptions: [a]
        volumeMode: Block
        volumeAttributesClassName: class
  - v1 persistentvolumes: {metadata: {name: aws}, spec: {awsElasticBlockStore: {}}}
  - v1 persistentvolumes: {metadata: {name: azure-disk}, spec: {azureDisk: {diskURI: "https://disk"}}}
  - v1 persistentvolumes: {metadata: {name: azure-file}, spec: {azureFile: {}}}
  - v1 persistentvolumes: {metadata: {name: cephfs}, spec: {cephfs: {}}}
  - v1 persistentvolumes: {metadata: {name: cinder}, spec: {cinder: {}}}
  - v1 persistentvolumes: {metadata: {name: fc}, spec: {fc: {targetWWNs: null}}}
  - v1 persistentvolumes: {metadata: {name: flex}, spec: {flexVolume: {}}}
  - v1 persistentvolumes: {metadata: {name: flocker}, spec: {flocker: {datasetName: null}}}
  - v1 persistentvolumes: {metadata: {name: gce}, spec: {gcePersistentDisk: {}}}
  - v1 persistentvolumes: {metadata: {name: glusterfs}, spec: {glusterfs: {}}}
  - v1 persistentvolumes: {metadata: {name: host}, spec: {hostPath: {}}}
  - v1 persistentvolumes: {metadata: {name: iscsi}, spec: {iscsi: *iscsi}}
  - v1 persistentvolumes: {metadata: {name: local}, spec: {local: {}, nodeAffinity: {}}}
  - v1 persistentvolumes: {metadata: {name: nfs}, spec: {nfs: {path: /a}}}
  - v1 persistentvolumes: {metadata: {name: photon}, spec: {photonPersistentDisk: {}}}
  - v1 persistentvolumes: {metadata: {name: portworx}, spec: {portworxVolume: {}}}
  - v1 persistentvolumes: {metadata: {name: quobyte}, spec: {quobyte: {registry: "registry:1"}}}
  - v1 persistentvolumes: {metadata: {name: rbd}, spec: {rbd: {}}}
  - v1 persistentvolumes: {metadata: {name: scaleio}, spec: {scaleIO: {}}}
  - v1 persistentvolumes: {metadata: {name: storageos}, spec: {storageos: {}}}
  - v1 persistentvolumes: {metadata: {name: vsphere}, spec: {vsphereVolume: {}}}
  - storage.k8s.io/v1 csidrivers:
      spec: {volumeLifecycleModes: [Ephemeral], fsGroupPolicy: File, nodeAllocatableUpdatePeriodSeconds: 10}
  - storage.k8s.io/v1 csinodes: {}
  - storage.k8s.io/v1 csistoragecapacities: {}
  - storage.k8s.io/v1 storageclasses: {reclaimPolicy: Retain}
  - storage.k8s.io/v1 volumeattachments: {spec: {source: {inlineVolumeSpec: null}}}
  - storage.k8s.io/v1 volumeattachments:
      metadata: {name: inline}
      spec: {source: {only: true, inlineVolumeSpec: {csi: {}, capacity: null}}}
  - storage.k8s.io/v1 volumeattributesclasses: {}
  - storagemigration.k8s.io/v1 storageversionmigrations: {status: {resourceVersion: "1", conditions: [{type: Running}]}}

  - discovery.k8s.io/v1 endpointslices: {endpoints: [{addresses: [10.1.0.1], deprecatedTopology: null}]}
  - networking.k8s.io/v1 ingressclasses: {spec: {controller: example.com/a, parameters: {scope: Namespace}}}
  - networking.k8s.io/v1 ingresses:
      spec:
        defaultBackend: {service: null}
        rules:
          - http:
              paths:
                - {path: /a, backend: {only: true, service: {port: {name: null}}}}
                - {path: /b, backend: {only: true, service: {port: {number: null}}}}
  - networking.k8s.io/v1 ipaddresses: {metadata: {name: 10.2.0.1}}
  - networking.k8s.io/v1 networkpolicies:
      spec: {egress: [{to: [{only: true, ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]}
  - networking.k8s.io/v1 servicecidrs: {spec: {cidrs: [198.18.0.0/24]}}

  - rbac.authorization.k8s.io/v1 clusterroles: {rules: [{}, {only: true, verbs: [get], nonResourceURLs: [/a]}]}
  - rbac.authorization.k8s.io/v1 roles: {}
  - rbac.authorization.k8s.io/v1 clusterrolebindings: &binding
      subjects: [{kind: Group, name: "system:authenticated", apiGroup: rbac.authorization.k8s.io}]
  - rbac.authorization.k8s.io/v1 rolebindings: *binding
  - authentication.k8s.io/v1 selfsubjectreviews: {only: true}
  - authentication.k8s.io/v1 tokenreviews: {only: true, spec: {token: $token}}
  - authentication.k8s.io/v1 tokenreviews: {status: null}
  - authorization.k8s.io/v1 localsubjectaccessreviews:
      only: true
      metadata: {only: true, namespace: default}
      spec:
        nonResourceAttributes: null
        groups: ["system:masters"]
        resourceAttributes: {fieldSelector: &raw {only: true, rawSelector: a=b}, labelSelector: *raw}
  - authorization.k8s.io/v1 subjectaccessreviews:
      {only: true, spec: {resourceAttributes: null, groups: ["system:authenticated"], nonResourceAttributes: {verb: get, path: /a}}}
  - authorization.k8s.io/v1 selfsubjectaccessreviews: {only: true, spec: {nonResourceAttributes: null}}
  - authorization.k8s.io/v1 selfsubjectaccessreviews: {only: true, spec: {resourceAttributes: null}}
  - authorization.k8s.io/v1 selfsubjectrulesreviews: {only: true, spec: {}}
  - certificates.k8s.io/v1 certificatesigningrequests:
      spec: {request: $requestPEM, username: null, uid: null, groups: null, extra: null}
      status: {certificate: $certificateBase64}
  - certificates.k8s.io/v1 clustertrustbundles: {metadata: {name: "example.com:signer:a"}, spec: {trustBundle: $certificate}}
  - certificates.k8s.io/v1beta1 clustertrustbundles: {metadata: {name: "example.com:signer:b"}, spec: {trustBundle: $certificate}}
  - certificates.k8s.io/v1 podcertificaterequests:
      spec: {stubPKCS10Request: $requestDER, unverifiedUserAnnotations: {example.com/a: b}}
      status:
        conditions: [{type: Issued}]
        certificateChain: $certificate
        notBefore: $notBefore
        beginRefreshAt: $refresh
        notAfter: $notAfter

  - resource.k8s.io/v1 deviceclasses: {spec: {extendedResourceName: example.com/a}}
  - resource.k8s.io/v1 devicetaintrules: {spec: {deviceSelector: {all: null}}}
  - resource.k8s.io/v1 devicetaintrules: {metadata: {name: all}, spec: {deviceSelector: {only: true, all: true}}}
  - resource.k8s.io/v1 resourceclaims: {metadata: {namespace: name}}
  - resource.k8s.io/v1 resourceclaimtemplates: {metadata: {namespace: name}, spec: {metadata: {name: null}}}
  - resource.k8s.io/v1 resourceslices:
      spec:
        only: true
        driver: driver
        pool: {}
        perDeviceNodeSelection: true
        devices:
          - {only: true, name: a, allNodes: true}
          - {only: true, name: b, nodeSelector: {}}
          - allNodes: null
            nodeSelector: null
            capacity: {a: {requestPolicy: {validRange: null}}, b: {value: "2", requestPolicy: {validValues: null}}}
            attributes:
              a: {int: 1}
              b: {bool: true}
              c: {string: a}
              d: {version: 1.0.0}
              e: {ints: [1, -2]}
              f: {bools: [true, false]}
              g: {strings: [a]}
              h: {versions: [1.0.0]}
  - resource.k8s.io/v1 resourceslices:
      {metadata: {name: a}, spec: {only: true, driver: driver, pool: {}, nodeName: name, sharedCounters: [{}]}}
  - resource.k8s.io/v1 resourceslices: {metadata: {name: b}, spec: {only: true, driver: driver, pool: {}, nodeSelector: {}}}
  - resource.k8s.io/v1 resourceslices: {metadata: {name: c}, spec: {only: true, driver: driver, pool: {}, allNodes: true}}

  # These come last, because they could affect other writes.
  - v1 limitranges: {spec: {limits: [{type: Container}]}}
  - v1 resourcequotas: {spec: {scopeSelector: {matchExpressions: [{scopeName: PriorityClass}]}}}
  - flowcontrol.apiserver.k8s.io/v1 flowschemas:
      spec:
        matchingPrecedence: 2
        distinguisherMethod: {type: ByUser}
        rules:
          - resourceRules: [{verbs: [get]}]
            nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]
            subjects:
              - {only: true, kind: User, user: {}}
              - {only: true, kind: Group, group: {}}
              - {only: true, kind: ServiceAccount, serviceAccount: {}}
  - flowcontrol.apiserver.k8s.io/v1 prioritylevelconfigurations:
      spec: {type: Limited, exempt: null, limited: {limitResponse: {type: Queue}}}
  - flowcontrol.apiserver.k8s.io/v1 prioritylevelconfigurations: {metadata: {name: exempt}, spec: {type: Exempt, limited: null}}
  - admissionregistration.k8s.io/v1 mutatingwebhookconfigurations: {}
  - admissionregistration.k8s.io/v1 validatingwebhookconfigurations:
      webhooks: [{clientConfig: &url {service: null, url: "https://webhook.invalid"}}]
  - admissionregistration.k8s.io/v1 mutatingadmissionpolicies:
      spec:
        mutations:
          - {only: true, patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{}"}}
          - {only: true, patchType: JSONPatch, jsonPatch: {expression: "[JSONPatch{op: 'remove', path: '/a'}]"}}
  - admissionregistration.k8s.io/v1 mutatingadmissionpolicybindings: {spec: {paramRef: {name: null}}}
  - admissionregistration.k8s.io/v1 validatingadmissionpolicies:
      spec: {validations: [{reason: Forbidden}], auditAnnotations: [{valueExpression: "'a'"}]}
  - admissionregistration.k8s.io/v1 validatingadmissionpolicybindings: {spec: {paramRef: {selector: null}}}
  - apiregistration.k8s.io/v1 apiservices:
      {metadata: {name: v1.a.example.com}, spec: {group: a.example.com, version: v1, caBundle: null}}
  - apiregistration.k8s.io/v1 apiservices:
      {metadata: {name: v1.b.example.com}, spec: {group: b.example.com, version: v1, insecureSkipTLSVerify: null}}
  - apiextensions.k8s.io/v1 customresourcedefinitions:
      metadata: {name: plural.example.com}
      status: {storedVersions: [name]}
      spec: &definition
        group: example.com
        scope: Cluster
        preserveUnknownFields: null
        conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1]}}
        versions:
          - subresources: {scale: {specReplicasPath: .spec.a, statusReplicasPath: .status.a, labelSelectorPath: .status.b}}
            additionalPrinterColumns: [{type: string, format: date, jsonPath: .text}]
            selectableFields: [{jsonPath: .text}]
            schema:
              openAPIV3Schema:
                type: object
                title: a
                description: b
                externalDocs: {}
                required: [text]
                x-kubernetes-validations: [{rule: oldSelf.hasValue(), fieldPath: .text}]
                properties:
                  text: {type: string, default: a, example: b, enum: [a], minLength: 1, maxLength: 2, pattern: a, nullable: true}
                  number: {type: number, format: double, minimum: 0.5, maximum: 2.5, multipleOf: 0.25}
                  open: {type: number, minimum: 1, maximum: 2, exclusiveMinimum: true, exclusiveMaximum: true}
                  logic: {type: number, allOf: [{minimum: 1}], anyOf: [{minimum: 2}], oneOf: [{minimum: 3}], not: {minimum: 4}}
                  port: {x-kubernetes-int-or-string: true}
                  embedded: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
                  map: {type: object, additionalProperties: {type: string}, minProperties: 1, maxProperties: 2}
                  atom: {type: object, additionalProperties: true, x-kubernetes-map-type: atomic}
                  list:
                    type: array
                    minItems: 1
                    maxItems: 2
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [a]
                    items: {type: object, required: [a], properties: {a: {type: string}}}
  - apiextensions.k8s.io/v1 customresourcedefinitions:
      metadata: {name: plural.example.org}
      status: null
      spec:
        <<: *definition
        group: example.org
        conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: *url}}

# No response in this test can contain these fields.
exempt:
  # Validation forbids them.
  apiextensions.v1.CustomResourceDefinitionSpec: [preserveUnknownFields]
  apiextensions.v1.JSONSchemaProps: [$ref, $schema, additionalItems, definitions, dependencies, id, patternProperties, uniqueItems]
  authorization.v1.SelfSubjectAccessReview: [metadata]
  authorization.v1.SubjectAccessReview: [metadata]
  core.v1.EphemeralContainer:
    [lifecycle, livenessProbe, ports, readinessProbe, resizePolicy, resources, restartPolicy, restartPolicyRules, startupProbe]
  # Kubernetes does not return what a client writes to them.
  authentication.v1.SelfSubjectReview: [metadata]
  authorization.v1.SelfSubjectRulesReview: [metadata]
  core.v1.Secret: [stringData]
  discovery.v1.Endpoint: [deprecatedTopology]
  # Only the server sets them, after a failure or with an authorization webhook.
  authorization.v1.SubjectAccessReviewStatus: [denied, evaluationError]
  authorization.v1.SubjectRulesReviewStatus: [evaluationError, incomplete]
  core.v1.ComponentCondition: [error]
