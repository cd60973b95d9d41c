import { signal } from "@preact/signals";
import { Refused, send, signInWanted } from "./http";

interface Review {
  status?: { userInfo?: { username?: string } };
}

export const user = signal("");

/** Who asks, as the server sees it. */
export async function whoAmI(): Promise<void> {
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" };
  try {
    const review = await send<Review>("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", body);
    user.value = review.status?.userInfo?.username ?? "";
    signInWanted.value = user.value === "system:anonymous";
  } catch (e) {
    // Everybody whom the server knows may ask this.
    if (e instanceof Refused && e.code === 403) signInWanted.value = true;
    throw e;
  }
}
