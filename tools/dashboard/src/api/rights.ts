import { send } from "./http";
import type { Kind } from "./kinds";

/** Something that one may be allowed: with a type of objects, or with a path of the server. */
export type Wish =
  | { verb: string; kind: Pick<Kind, "group" | "resource">; ns?: string; name?: string; subresource?: string }
  | { verb: string; path: string };

/** Only to leave out what would be refused: it is the server that decides each request. */
export async function isAllowed(wish: Wish): Promise<boolean> {
  const spec =
    "path" in wish
      ? { nonResourceAttributes: wish }
      : {
          resourceAttributes: {
            verb: wish.verb,
            group: wish.kind.group,
            resource: wish.kind.resource,
            subresource: wish.subresource,
            namespace: wish.ns,
            name: wish.name,
          },
        };
  const body = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec };
  const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  return (await send<{ status: { allowed: boolean } }>("POST", path, body)).status.allowed;
}

export const pods = { group: "", resource: "pods" };
