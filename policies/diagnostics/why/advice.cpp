#include "policies/diagnostics/why/advice.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>

namespace troupe::policies::inspection {

namespace {

struct advice_rule {
  std::string_view code;   ///< Empty matches all.
  std::string_view detail; ///< Empty matches all.
  depth level;
  std::string_view fix; ///< "OBJECT" stands for the object and its namespace flag.
};

constexpr std::string_view image_fix = "Correct the image name and tag, and check that the registry is reachable. "
                                       "A private registry needs imagePullSecrets, and "
                                       "a local image needs 'troupe image load'.";

/// The first match counts.
constexpr advice_rule advice_rules[] = {
    // Nodes and components
    {"FaultInjected", "ClusterWide", depth::indirect, ""},
    {"FaultInjected", "", depth::injected, "Wait until the fault ends, or stop the chaos test that injected it."},
    {"NodeNotReady", "", depth::underlying,
     "Start the node or repair its network. If it is lost, use 'troupe node remove'."},
    {"NodeGone", "", depth::underlying,
     "Join the node again under the same name, or delete this object so that it is created elsewhere. To keep a "
     "local volume's data, use 'troupe volume restore --all --node NODE' instead."},
    {"NodeStatusUnknown", "", depth::underlying,
     "Start the node or repair its network, then run 'troupe doctor' on it."},
    {"KubeletHasDiskPressure", "", depth::underlying, "Free disk space on the node."},
    {"KubeletHasInsufficientMemory", "", depth::underlying,
     "Move pods off the node, or give them memory requests that match their use."},
    {"NoScheduler", "", depth::underlying, "Check 'troupe component list', and start a node that runs the scheduler."},
    {"NoController", "", depth::underlying,
     "Check 'troupe component list', and start a node that runs the controller manager."},
    {"WebhookBlocksItself", "", depth::underlying, "Exclude the webhook's own namespace with a namespaceSelector."},
    {"WebhookFails", "", depth::underlying,
     "Repair the webhook's Service, or delete its configuration if the software was uninstalled."},
    // Scheduling
    {"Unschedulable", "Cordoned", depth::underlying,
     "Run 'kubectl uncordon' for the node when its maintenance is over. To run pods with local volumes elsewhere, "
     "use 'troupe volume move'."},
    {"Unschedulable", "UnboundClaim", depth::indirect, "Check its PersistentVolumeClaims."},
    {"Unschedulable", "UnusableClaim", depth::cause,
     "Create the PersistentVolumeClaim, or correct claimName in the pod's volumes."},
    {"Unschedulable", "InsufficientResources", depth::cause,
     "Lower the pod's resource requests, or add a node that has enough of the resource."},
    {"Unschedulable", "HostPort", depth::cause, "Remove the hostPort, or run at most one replica per node."},
    {"Unschedulable", "PodAntiAffinity", depth::cause,
     "Add nodes, reduce the replicas, or make the anti-affinity preferred. A rollout may also need maxSurge: 0."},
    {"Unschedulable", "PodAffinity", depth::cause,
     "Start the pods that its affinity requires, or correct the affinity's selector."},
    {"Unschedulable", "TopologySpread", depth::cause,
     "Label the nodes with the topologyKey, or set whenUnsatisfiable to ScheduleAnyway."},
    {"Unschedulable", "VolumeAffinity", depth::cause,
     "Let the pod run on the node that stores its volume, or move a local volume with 'troupe volume move'."},
    {"VolumeOnCordonedNode", "", depth::underlying,
     "Run 'kubectl uncordon' for the node, or move the data with 'troupe volume move PVC --to NODE'."},
    {"VolumeMoving", "", depth::notice, ""},
    {"VolumeSwitching", "", depth::underlying,
     "Wait, and keep both nodes running. An interrupted 'troupe volume move' ends by itself."},
    {"Unschedulable", "NoVolume", depth::cause,
     "Create a PersistentVolume with the class, size and access modes of the pod's PVC."},
    {"Unschedulable", "NodeAffinity", depth::cause,
     "Correct the pod's nodeSelector or affinity, or label a node to match."},
    {"Unschedulable", "CordonedNodes", depth::cause, "Run 'kubectl uncordon' for a node."},
    {"ClaimInUse", "", depth::cause,
     "Run one replica with the strategy Recreate, or give each pod its own PVC. A rolling update waits forever for the "
     "old pod's claim."},
    {"Unschedulable", "NodeFeatures", depth::cause,
     "The pod uses a feature that these nodes lack. Upgrade them; 'kubectl get nodes' shows their versions."},
    {"Unschedulable", "DeviceTaint", depth::cause,
     "Tolerate the taint in the claim, or delete its rule; 'kubectl get devicetaintrules' shows the keys. A taint "
     "without a rule comes from the DRA driver."},
    {"Unschedulable", "NoDevice", depth::cause,
     "Free a device, or compare the claim's request with 'kubectl get resourceslices -o yaml'."},
    {"BindingConditionsPending", "", depth::cause, "If the device does not become ready, check the DRA driver's logs."},
    {"Unschedulable", "TooManyPods", depth::cause, "Add a node, or raise the nodes' pod limit."},
    {"Unschedulable", "", depth::indirect,
     "Change the pod's constraints or add a node, so that one node satisfies all of them."},
    {"Tainted", "", depth::cause, "Add a toleration to the pod, or remove the taint with 'kubectl taint'."},
    {"SchedulingGated", "", depth::cause,
     "Remove spec.schedulingGates, or repair the controller that should remove them."},
    {"NotScheduled", "DefaultScheduler", depth::symptom, ""},
    {"NotScheduled", "", depth::cause, "Install that scheduler, or remove spec.schedulerName."},
    // Containers
    {"ImagePullBackOff", "", depth::indirect, image_fix},
    {"ErrImagePull", "", depth::indirect, image_fix},
    {"Failed", "ImagePull", depth::cause, image_fix},
    {"ErrImageNeverPull", "", depth::cause, "Load the image with 'troupe image load', or change imagePullPolicy."},
    {"", "PodCertificate", depth::cause,
     "Check that a controller for the signer runs, and read 'kubectl get podcertificaterequests'. "
     "If it has rejected the request, correct the cause and recreate the pod."},
    {"InvalidImageName", "", depth::cause, "Correct the image name: [REGISTRY/]NAME[:TAG], in lowercase."},
    {"FailedToRetrieveImagePullSecret", "", depth::cause,
     "Create the Secret with 'kubectl create secret docker-registry', or correct imagePullSecrets."},
    {"FailedToRetrieveImagePullToken", "", depth::cause,
     "Check that the ServiceAccount exists, and that the group system:nodes has the verb "
     "request-serviceaccounts-token-audience for the credential provider's audience."},
    {"DeviceUnhealthy", "", depth::cause, "Check the device and its driver on the pod's node."},
    {"CreateContainerConfigError", "RunAsNonRoot", depth::cause,
     "Set a numeric runAsUser other than 0, or use an image that does not run as root."},
    {"CreateContainerConfigError", "DevicePlugin", depth::cause, "Check that the device plugin runs on the node."},
    {"CreateContainerConfigError", "", depth::cause,
     "Create the ConfigMap, Secret or key, correct the reference, or mark it optional."},
    {"FailedMount", "", depth::cause, "Create what the volume refers to, or correct the volume in the pod template."},
    {"MinimumReplicasUnavailable", "", depth::symptom, ""},
    {"RollingOut", "", depth::symptom, ""},
    {"ContainerCreating", "", depth::symptom, ""},
    {"KilledByProbe", "Startup", depth::underlying,
     "Correct the probe's port, path or command. If the application starts slowly, raise its failureThreshold."},
    {"KilledByProbe", "", depth::underlying,
     "A liveness probe must not depend on other services. Check its port, path, command and timeoutSeconds. If the "
     "application starts slowly, add a startupProbe."},
    {"FailedPostStartHook", "KilledContainer", depth::underlying, "Correct the container's postStart hook."},
    {"ProbePortClosed", "", depth::indirect,
     "Set the probe's port to one that the application listens on at the pod's address."},
    {"UnexpandedVariable", "", depth::indirect, "Define the variable before the one that refers to it."},
    {"ResizePending", "", depth::cause, "Request less, or free the resource on the node."},
    {"TrailingNewline", "", depth::indirect,
     "Create the Secret again without the newline, for example with 'echo -n'."},
    {"ConfigChanged", "", depth::notice,
     "If the change matters to the container, run 'kubectl rollout restart' for its workload."},
    {"", "NotExecutable", depth::cause, "Set the volume's defaultMode to 0755, or run the file with its interpreter."},
    {"", "OutOfMemory", depth::cause, "Raise the container's memory limit, or reduce its memory use."},
    {"", "WrongCommand", depth::cause,
     "Correct the container's command. Its first item must be an executable file that no volume hides."},
    {"", "ExitedSuccessfully", depth::cause,
     "The process exits, so the container restarts. Keep it in the foreground, or use a Job."},
    {"", "ExitedWithError", depth::cause,
     "Look for the reason in the container's log. For the whole log, run 'kubectl logs OBJECT'."},
    {"SubPathNotFound", "", depth::underlying, "Set subPath to one of the keys, or add the key."},
    {"PostStartHookRunning", "", depth::indirect,
     "Make the postStart hook return, or move its work to the container's command or a sidecar."},
    {"InitContainerRunning", "", depth::indirect,
     "Start what the init container waits for, or correct the address that it uses."},
    {"ContainerStillRunning", "", depth::indirect,
     "If the running container is a sidecar, move it to initContainers with restartPolicy: Always."},
    {"Unhealthy", "", depth::indirect,
     "Find out why the application fails the probe. If the application works, correct the probe's port, path, command "
     "or timeoutSeconds."},
    {"ReadinessGatesNotReady", "", depth::cause,
     "Remove spec.readinessGates, or repair the controller that should set the condition."},
    {"Evicted", "", depth::underlying, "Raise the limit that the pod exceeded, or free the resource on the node."},
    // Workloads
    {"", "QuotaExceeded", depth::cause,
     "Raise the ResourceQuota, or reduce the requests or replicas. A rollout may also need maxSurge: 0."},
    {"", "StoreFull", depth::cause,
     "Scale down or delete objects, or raise the node's limit. 'troupe inspect problems' shows the usage."},
    {"", "QuotaNeedsRequests", depth::cause,
     "Give each container the requests and limits that the ResourceQuota covers, or add a LimitRange with "
     "defaults."},
    {"", "PodSecurity", depth::cause,
     "Set the securityContext fields that are listed, or change the namespace's pod-security label."},
    {"FailedCreate", "WebhookCall", depth::cause, "Ask an administrator to repair the webhook or to remove it."},
    {"FailedCreate", "ServiceAccount", depth::cause, "Create the ServiceAccount, or correct serviceAccountName."},
    {"FailedCreate", "", depth::cause, "Change the pod template so that admission accepts it."},
    {"Paused", "", depth::cause, "Run 'kubectl rollout resume OBJECT'."},
    {"StuckOnOldPod", "", depth::underlying,
     "Delete that pod. The StatefulSet then creates it from the current template."},
    {"UpdateHeld", "", depth::notice,
     "To update the other pods, lower the partition, or delete them if the strategy is OnDelete."},
    {"NotHeadless", "", depth::notice,
     "If the pods need their own DNS names, recreate the Service with clusterIP: None."},
    {"ServiceMismatch", "", depth::indirect, "Correct serviceName, or the selector of that Service."},
    {"OverlappingBudgets", "", depth::cause, "Delete one of the budgets, or narrow their selectors."},
    {"InvalidSchedule", "", depth::cause,
     "Correct the schedule. For a CronJob that you start manually, set spec.suspend."},
    {"JobAlreadyActive", "", depth::indirect,
     "Delete the Job if it hangs. Set activeDeadlineSeconds to limit future runs."},
    {"Suspended", "", depth::notice, "To resume it, set spec.suspend to false."},
    {"NoParallelism", "", depth::cause, "Raise spec.parallelism. To pause a Job, set spec.suspend."},
    {"ScaledToZero", "", depth::cause, "Raise spec.replicas, for example with 'kubectl scale'."},
    {"NoNodes", "", depth::cause,
     "Correct the pod template's nodeSelector, affinity or tolerations, or label a node to match."},
    {"DeadlineExceeded", "", depth::cause, "Raise activeDeadlineSeconds, or find out why the work takes longer."},
    {"FailedGetResourceMetric", "MissingRequest", depth::cause,
     "Give every container of the target a request for that resource."},
    {"FailedGetScale", "", depth::indirect, "Correct scaleTargetRef."},
    {"AmbiguousSelector", "", depth::cause, "Keep only one HorizontalPodAutoscaler for these pods."},
    {"TooManyReplicas", "", depth::cause, "Raise maxReplicas, or reduce the load."},
    {"BlocksEvictions", "", depth::cause,
     "Run more replicas, or allow at least one unavailable pod. Until then, a drain cannot finish."},
    {"NoPods", "", depth::cause, "Correct the selector to match the labels of the pods."},
    // Traffic
    {"NoEndpoints", "NoMatchingPod", depth::indirect,
     "Correct the Service's selector, or the labels in the pod template."},
    {"NoEndpoints", "OtherNamespace", depth::indirect,
     "A Service selects only pods of its own namespace. Create it beside its pods, or correct its selector."},
    {"EndpointPortMismatch", "", depth::cause, "Give the port the same name in the Service and in its endpoints."},
    {"HeadlessPort", "", depth::cause, "Connect to the pod's own port. A headless Service does not translate ports."},
    {"WrongProtocol", "", depth::cause, "Set the protocol of the Service's port to TCP."},
    {"SeveralWorkloads", "", depth::notice, "Unless they are versions of one application, narrow the selector."},
    {"ExternalNameIsAddress", "", depth::cause,
     "Use a DNS name, or a Service without a selector and an EndpointSlice."},
    {"NoLocalEndpoint", "", depth::cause,
     "Set internalTrafficPolicy to Cluster, or run a pod of the Service on every node."},
    {"CertificateExpired", "", depth::underlying, "Renew the certificate, and update the Secret."},
    {"CertificateExpiresSoon", "", depth::notice, "Renew the certificate, and update the Secret."},
    {"CertificateNotYetValid", "", depth::underlying, "Check the issuer's clock, and issue the certificate again."},
    {"CertificateNameMismatch", "", depth::underlying,
     "Issue a certificate that lists the host as a subject alternative name."},
    {"InvalidCertificate", "", depth::cause,
     "Create the Secret again with 'kubectl create secret tls', from a certificate and its key."},
    {"NoCertificate", "", depth::cause, "If the host needs HTTPS, add it to spec.tls."},
    {"NoEndpoints", "NoSelector", depth::cause, "Add a selector, or create an EndpointSlice for the Service."},
    {"NotListening", "", depth::cause,
     "Set targetPort to the application's port. If the pod is not a server, narrow the selector."},
    {"ListensOnLoopback", "", depth::cause, "Make the application listen on 0.0.0.0 or [::]."},
    {"NoTargetPort", "", depth::cause, "Set targetPort to the name or number of a container port."},
    {"UndeclaredTargetPort", "", depth::indirect,
     "Set targetPort to the port that the application listens on. If it is correct, declare it in the pod "
     "template."},
    {"ServicePortNotFound", "", depth::cause, "Use one of the Service's ports."},
    {"Isolated", "", depth::cause,
     "Add an ingress rule for the port and its clients. 'troupe inspect why --from POD --to SERVICE' checks one "
     "client."},
    {"IngressDenied", "", depth::cause,
     "Add an ingress rule that allows the client on this port. Policies use the pod's port, not the Service's."},
    {"EgressDenied", "", depth::cause,
     "Add an egress rule that selects the destination. Policies see the pod's address and port, so a Service's port or "
     "an ipBlock for its address never matches."},
    {"ProxyDenied", "", depth::cause, "Add an ingress rule with an ipBlock for the addresses of the nodes."},
    {"NoClusterDNS", "", depth::cause,
     "Set dnsPolicy to ClusterFirst, or to ClusterFirstWithHostNet with hostNetwork."},
    {"LiteralPath", "", depth::indirect, "To match the paths below it, use pathType: Prefix without a pattern."},
    {"RouteConflict", "", depth::cause, "Change the host or path, or delete one of the Ingresses."},
    {"NoAddress", "", depth::indirect, ""},
    {"NotAttached", "", depth::indirect, "Correct parentRefs."},
    // Storage and deletion
    {"Pending", "NoStorageClass", depth::cause,
     "Set storageClassName, mark a StorageClass as the default, or create a matching PersistentVolume."},
    {"Pending", "Restoring", depth::cause, "Wait for 'troupe volume restore', or repeat it if it has failed."},
    {"Pending", "VolumeMismatch", depth::underlying,
     "Correct the PersistentVolume or create another one, or recreate the PVC so that it matches."},
    {"Pending", "NamedVolume", depth::cause,
     "Create that PersistentVolume with matching size, class and access modes, or remove volumeName."},
    {"ExternalProvisioning", "", depth::indirect, "Install or repair the provisioner that the StorageClass names."},
    {"Released", "", depth::underlying,
     "To reuse the volume and its data, remove its spec.claimRef. Otherwise, delete the PersistentVolume."},
    {"QuotaExhausted", "", depth::indirect, "Raise the ResourceQuota, or delete unused objects."},
    {"Finalizer", "ClaimInUse", depth::cause,
     "The PVC is being deleted, and disappears when no pod uses it. That can destroy its data. First back it up, or "
     "set its PersistentVolume's persistentVolumeReclaimPolicy to Retain. Then delete the pods, and recreate the PVC."},
    {"Finalizer", "", depth::cause,
     "Repair the controller that owns the finalizer. If it was uninstalled, remove the finalizer with 'kubectl "
     "edit OBJECT'."},
    {"NotFound", "OtherNamespace", depth::underlying,
     "Create it in this namespace. A reference by name does not reach other namespaces."},
    {"NotFound", "DependencyElsewhere", depth::underlying,
     "Name the Service's namespace in the address: NAME.NAMESPACE.svc.cluster.local."},
    {"NotFound", "PodInput", depth::indirect,
     "Create it, or correct the pod template. New pods cannot start without it."},
    {"NotFound", "HeadlessService", depth::indirect,
     "Create that Service with clusterIP: None, or correct serviceName."},
    {"NotFound", "Dependency", depth::cause,
     "Create the Service, or correct the URL. For another namespace, use NAME.NAMESPACE."},
    {"NotFound", "Backend", depth::underlying,
     "Create the Service, or correct its name. An Ingress can use only Services of its own namespace."},
    {"NotFound", "Certificate", depth::underlying,
     "Create the Secret in the Ingress's namespace, or correct secretName."},
    {"NotFound", "StorageClass", depth::underlying,
     "Create the StorageClass, or recreate the PVC and any template for it with a class that exists."},
    {"WrongResourceName", "", depth::cause, "Correct resources in the rule."},
    {"WrongAPIGroup", "", depth::cause, "Correct apiGroups in the rule."},
    {"NotFound", "", depth::underlying, "Create it, or correct the name in 'kubectl edit OBJECT'."},
    {"NotSupported", "", depth::indirect, "Remove the field; the documentation lists the differences from Kubernetes."},
};

constexpr std::array notices{"Restarted", "Running", "SelectsNoPod", "UnusedPort", "WaitForFirstConsumer"};
constexpr std::array symptoms{"BackOff",
                              "BackoffLimitExceeded",
                              "ContainersNotInitialized",
                              "ContainersNotReady",
                              "ContentRemaining",
                              "Dependent",
                              "InsufficientPods",
                              "LastJobFailed",
                              "MissingEndpoints",
                              "NoEndpoints",
                              "NotAllocated",
                              "NotObserved",
                              "NotReady",
                              "NotStarted",
                              "Pending",
                              "PodFailed",
                              "ProgressDeadlineExceeded",
                              "Resizing",
                              "Retrying",
                              "ScalingDisabled",
                              "SomeFinalizersRemain",
                              "SomeResourcesRemain",
                              "Terminating"};

depth default_depth(const reason& found) {
  if (!found.fix.empty()) return depth::indirect;
  const auto is_found = [&](std::string_view code) { return code == found.code; };
  if (std::ranges::any_of(notices, is_found)) return depth::notice;
  return std::ranges::any_of(symptoms, is_found) ? depth::symptom : depth::cause;
}

} // namespace

advice advice_for(const reason& found) {
  const auto* rule = std::ranges::find_if(advice_rules, [&](const advice_rule& each) {
    return (each.code.empty() || each.code == found.code) && (each.detail.empty() || each.detail == found.detail);
  });
  advice out{default_depth(found), found.fix};
  if (rule != std::end(advice_rules)) {
    const auto object = found.ns.empty() ? found.object : found.object + " -n " + found.ns;
    out.level = rule->level;
    if (out.fix.empty()) out.fix = text::replace_all(rule->fix, "OBJECT", object);
  }
  // A connection that cannot work explains the crashes and failed probes of its client.
  if (found.detail == "Connection" || found.detail == "LoggedAtExit") out.level = depth::underlying;
  if (found.detail == "Logged") out.level = depth::cause;
  if (found.detail == "LoggedSymptom") out.level = depth::indirect;
  if (found.detail == harmless || found.detail == "Unrelated") out.level = depth::notice;
  return out;
}

bool is_notice(const reason& found) { return advice_for(found).level == depth::notice; }

const reason* root_cause(const std::vector<reason>& reasons) {
  const reason* deepest = nullptr;
  auto level = depth::notice;
  for (const auto& each : reasons)
    if (const auto own = advice_for(each).level; own > level) {
      deepest = &each;
      level = own;
    }
  return deepest;
}

api::json::object document(const reason& found) {
  api::json::object out{{"object", found.object}, {"reason", found.code}, {"message", found.text}};
  if (!found.ns.empty()) out["namespace"] = found.ns;
  if (!found.detail.empty()) out["detail"] = found.detail;
  if (is_notice(found)) out["notice"] = true;
  if (const auto fix = advice_for(found).fix; !fix.empty()) out["fix"] = fix;
  return out;
}

} // namespace troupe::policies::inspection
