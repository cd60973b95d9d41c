// What the tests put into clusters. `at` is a world or a door.
import { until } from "./world.mjs";

export const image = "docker.io/library/troupe-sample:1";
export const core = (ns, rest) => `/api/v1/namespaces/${ns}/${rest}`;
export const deployments = (ns, name = "") => `/apis/apps/v1/namespaces/${ns}/deployments${name && `/${name}`}`;
export const cronJobs = (ns, name = "") => `/apis/batch/v1/namespaces/${ns}/cronjobs${name && `/${name}`}`;

export async function namespace(at, name) {
  await at.api("POST", "/api/v1/namespaces", { metadata: { name } });
  await until("the default service account", () => at.api("GET", core(name, "serviceaccounts/default")));
  return name;
}

/** `pod` and `container` are more fields of these. */
export function deploy(at, ns, name, replicas, pod = {}, container = {}) {
  const labels = { app: name };
  const containers = [{ name, image, imagePullPolicy: "IfNotPresent", ports: [{ containerPort: 8080 }], ...container }];
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers, ...pod } };
  return at.api("POST", deployments(ns), {
    metadata: { name, labels },
    spec: { replicas, selector: { matchLabels: labels }, template },
  });
}

export function expose(at, ns, name, type = "ClusterIP") {
  return at.api("POST", core(ns, "services"), {
    metadata: { name },
    spec: { type, selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] },
  });
}

/** Its schedule is February 29, so only the test starts Jobs. */
export function cronJob(at, ns, name) {
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "backup", image, args: ["--all"] }] } };
  return at.api("POST", cronJobs(ns), {
    metadata: { name },
    spec: { schedule: "0 3 29 2 *", jobTemplate: { spec: { template } } },
  });
}

/** Names of the pods of an application, once so many run. */
export function running(at, ns, app, count) {
  return until(`${count} running pods of ${app}`, async () => {
    const { items } = await at.api("GET", core(ns, `pods?labelSelector=app=${app}`));
    const names = items.filter((pod) => pod.status.phase === "Running").map((pod) => pod.metadata.name);
    return names.length === count && names;
  });
}

/** A token of a service account that has a cluster role in one namespace. */
export async function tokenWith(at, ns, role) {
  await at.api("POST", core(ns, "serviceaccounts"), { metadata: { name: role } });
  await at.api("POST", `/apis/rbac.authorization.k8s.io/v1/namespaces/${ns}/rolebindings`, {
    metadata: { name: role },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
    subjects: [{ kind: "ServiceAccount", name: role, namespace: ns }],
  });
  return (await at.api("POST", core(ns, `serviceaccounts/${role}/token`), { spec: {} })).status.token;
}

/** A small application, and a part of it that finds no node. Gives each page with a text that it must show. */
export async function shop(at) {
  const ns = "shop";
  if (!(await at.api("GET", `/api/v1/namespaces/${ns}`))) {
    await namespace(at, ns);
    await at.api("POST", core(ns, "configmaps"), { metadata: { name: "settings" }, data: { currency: "EUR" } });
    await at.api("POST", core(ns, "secrets"), { metadata: { name: "database" }, stringData: { password: "sesame" } });
    const envFrom = [{ configMapRef: { name: "settings" } }, { secretRef: { name: "database" } }];
    const container = {
      envFrom,
      env: [
        { name: "MODE", value: "production" },
        { name: "PASSWORD", valueFrom: { secretKeyRef: { name: "database", key: "password" } } },
      ],
      volumeMounts: [{ name: "settings", mountPath: "/etc/shop", readOnly: true }],
      livenessProbe: { httpGet: { port: 8080 } },
      resources: { requests: { cpu: "50m", memory: "32Mi" }, limits: { memory: "64Mi" } },
    };
    await deploy(at, ns, "web", 3, { volumes: [{ name: "settings", configMap: { name: "settings" } }] }, container);
    await deploy(at, ns, "report", 1, {}, { resources: { requests: { cpu: "900" } } });
    await expose(at, ns, "web");
    await cronJob(at, ns, "backup");
    const paths = [{ path: "/cart", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }];
    await at.api("POST", `/apis/networking.k8s.io/v1/namespaces/${ns}/ingresses`, {
      metadata: { name: "front" },
      spec: { rules: [{ host: "shop.example", http: { paths } }] },
    });
  }
  const [pod] = await running(at, ns, "web", 3);
  const node = (await at.api("GET", core(ns, `pods/${pod}`))).spec.nodeName;
  const web = "/object/deployments.apps/shop/web";
  const actor = await until("the scheduler", async () => {
    const [host] = (await at.api("GET", "/troupe/v1/inspect/actors")).nodes;
    const found = host.actors?.find(({ name }) => name === "scheduler");
    return found && `/actors/${host.name}/${found.id}`;
  });
  return {
    overview: ["/?ns=shop", "Insufficient cpu"],
    load: ["/load", /\d MiB/],
    pods: ["/list/pods", pod],
    events: ["/list/events?q=report", "FailedScheduling"],
    empty: ["/list/daemonsets.apps", "No objects found"],
    deployment: [web, "port-forward deployment/web 8080:8080"],
    blocked: ["/object/deployments.apps/shop/report", "Insufficient cpu"],
    pod: [`/object/pods/shop/${pod}`, image],
    node: [`/object/nodes/-/${node}`, pod],
    nodes: ["/list/nodes", node],
    service: ["/object/services/shop/web", "Endpoints (3)"],
    ingress: ["/object/ingresses.networking.k8s.io/shop/front", "Prefix /cart"],
    role: ["/object/clusterroles.rbac.authorization.k8s.io/-/view", "get, list, watch"],
    cronjob: ["/object/cronjobs.batch/shop/backup", "Jobs (0)"],
    secret: ["/object/secrets/shop/database", "password"],
    logs: [`${web}?tab=logs`, "Download"],
    map: [`${web}?tab=related`, "settings"],
    revisions: [`${web}?tab=revisions`, "Current"],
    reports: [`${web}?tab=events`, "ScalingReplicaSet"],
    timeline: [`${web}?tab=way`, "scheduler"],
    yaml: [`${web}?tab=yaml`, "apiVersion"],
    create: ["/create", "Environment variables"],
    components: ["/components", "scheduler active"],
    actors: ["/actors", "scheduler"],
    actor: [actor, "Recent messages by type"],
    requests: ["/requests", "Slow requests"],
    store: ["/store", "Shard 0"],
    backups: ["/backups", "Cluster and volumes"],
    faults: ["/faults", "No active faults"],
    missing: ["/list/%zz", "Page not found"],
  };
}
