#pragma once

/// The Kubernetes release whose API is served. To change it, see docs/internals/kubernetes-releases.md.
#define TROUPE_KUBERNETES_MAJOR "1"
#define TROUPE_KUBERNETES_MINOR "36"
/// The oldest release whose components work with this one.
#define TROUPE_KUBERNETES_COMPATIBLE_MINOR "35"
#define TROUPE_KUBERNETES_RELEASE TROUPE_KUBERNETES_MAJOR "." TROUPE_KUBERNETES_MINOR
#define TROUPE_KUBERNETES_VERSION "v" TROUPE_KUBERNETES_RELEASE ".0"
